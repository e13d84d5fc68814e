package message

import (
	"encoding"
	"encoding/gob"
	"reflect"
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// UnexportedFields returns the fields in arguments and replies of RPCs that never arrive, because their names begin with a lower-case
// letter: "AppendEntriesArgs.term". The methods of receiver are the RPCs.
func UnexportedFields(receiver any) []string {
	var s lostFieldSearch
	t := reflect.TypeOf(receiver)
	for i := range t.NumMethod() {
		if m := t.Method(i).Type; m.NumIn() == 3 && m.In(2).Kind() == reflect.Pointer {
			s.visit(m.In(1))
			s.visit(m.In(2))
		}
	}
	return s.lost
}

// BlameUnexportedFields names lost fields as the likely mistake, also instead of another one, which is their consequence.
func BlameUnexportedFields(f *trace.Finding, fields []string) {
	if f.Mistake != "" {
		f.Steps, f.Rule, f.Where = nil, "", ""
	}
	f.Mistake = "a field of an RPC that begins with a small letter never arrives"
	f.Why = "The package gob, which encodes requests and replies, leaves such fields out. The other member sees 0 or nothing there."
	slices.Sort(fields)
	f.Code = slices.Compact(fields)
}

type lostFieldSearch struct {
	lost []string
	seen map[reflect.Type]bool
}

func (s *lostFieldSearch) visit(t reflect.Type) {
	if s.seen[t] || encodesItself(t) {
		return
	}
	if s.seen == nil {
		s.seen = map[reflect.Type]bool{}
	}
	s.seen[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		s.visit(t.Elem())
	case reflect.Map:
		s.visit(t.Key())
		s.visit(t.Elem())
	case reflect.Struct:
		for i := range t.NumField() {
			if f := t.Field(i); f.IsExported() {
				s.visit(f.Type)
			} else {
				s.lost = append(s.lost, t.Name()+"."+f.Name)
			}
		}
	default: // a type without parts
	}
}

// encodesItself reports whether gob leaves the encoding to the type, as for time.Time.
func encodesItself(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[gob.GobEncoder]()) || t.Implements(reflect.TypeFor[encoding.BinaryMarshaler]())
}
