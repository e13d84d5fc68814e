package message

import (
	"encoding"
	"encoding/gob"
	"reflect"
	"regexp"
	"slices"
)

// UnexportedFields lists the unexported fields in the arguments and replies of receiver's RPC handlers, such as
// "AppendEntriesArgs.term". gob does not transmit them.
func UnexportedFields(receiver any) []string {
	s := unexportedFieldSearch{seen: map[reflect.Type]bool{}}
	for method := range reflect.TypeOf(receiver).Methods() {
		// A handler's parameters are the receiver, the arguments and a pointer to the reply.
		if m := method.Type; m.NumIn() == 3 && m.In(2).Kind() == reflect.Pointer {
			s.visit(m.In(1))
			s.visit(m.In(2))
		}
	}
	return s.found
}

// paperField matches the names of fields that carry something from Figures 2 and 13. The bookkeeping of generated code,
// such as protobuf's state and sizeCache, does not.
var paperField = regexp.MustCompile(
	`(?i)\..*(term|vote|grant|success|index|entr|log|commit|command|cmd|candidate|leader|snapshot|data|key|value|err)`)

// ProtocolFields returns those of the given fields that are named like a part of the protocol, sorted.
func ProtocolFields(fields []string) []string {
	isOther := func(name string) bool { return !paperField.MatchString(name) }
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(fields))), isOther)
}

// unexportedFieldSearch collects the names of unexported struct fields while walking RPC types.
type unexportedFieldSearch struct {
	found []string
	seen  map[reflect.Type]bool
}

// visit adds to s.found the unexported fields of t and of the types that t contains.
func (s *unexportedFieldSearch) visit(t reflect.Type) {
	if s.seen[t] || encodesItself(t) {
		return
	}
	s.seen[t] = true

	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		s.visit(t.Elem())
	case reflect.Map:
		s.visit(t.Key())
		s.visit(t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			if f.IsExported() {
				s.visit(f.Type)
			} else {
				s.found = append(s.found, t.Name()+"."+f.Name)
			}
		}
	default: // a type without parts
	}
}

// encodesItself reports whether gob leaves the encoding to the type, as for time.Time.
func encodesItself(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[gob.GobEncoder]()) || t.Implements(reflect.TypeFor[encoding.BinaryMarshaler]())
}
