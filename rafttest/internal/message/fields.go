package message

import (
	"reflect"
	"strings"
	"sync"
)

// fieldPaths locates Raft's standard message fields in a user-defined struct, as arguments for
// reflect.Value.FieldByIndex. The path of a missing field is nil.
type fieldPaths struct {
	term, index, entryTerm, commit, entries, ok, command []int
	// preVote is the reflect index path of the bool field that marks a pre-vote.
	preVote []int
	// done is the reflect index path of the bool field that marks a snapshot's last chunk.
	done []int
}

// fieldPathCache remembers, for each RPC struct type, where Raft's standard fields such as the term are located.
var fieldPathCache sync.Map // reflect.Type → *fieldPaths

// fieldPathsOf returns the locations of Raft's standard message fields in the struct type t. Results are cached.
func fieldPathsOf(t reflect.Type) *fieldPaths {
	for t != nil && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if f, ok := fieldPathCache.Load(t); ok {
		return f.(*fieldPaths) //nolint:forcetypeassert // nothing else is stored
	}
	f := &fieldPaths{}
	if t != nil && t.Kind() == reflect.Struct {
		for _, field := range reflect.VisibleFields(t) {
			if field.IsExported() && !throughPointer(t, field.Index) {
				f.classify(normalizeName(field.Name), field)
			}
		}
	}
	fieldPathCache.Store(t, f)
	return f
}

// classify guesses which Raft value a struct field holds, such as the term or the commit index, and stores the field's
// path in f. The guess uses the field's type and normalized name. The first match for each Raft value wins.
func (f *fieldPaths) classify(name string, field reflect.StructField) {
	set := func(where *[]int) {
		if *where == nil {
			*where = field.Index
		}
	}
	has := func(words ...string) bool {
		for _, w := range words {
			if strings.Contains(name, w) {
				return true
			}
		}
		return false
	}
	aboutEntry := has("last", "prev", "prelog", "log", "included", "include", "snap", "conflict", "xterm")
	switch field.Type.Kind() {
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64,
		reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		switch {
		case has("term") && aboutEntry:
			set(&f.entryTerm)
		case has("term"):
			set(&f.term)
		case has("commit"):
			set(&f.commit)
		case has("index", "idx", "pos") && aboutEntry:
			set(&f.index)
		case has("command", "cmd", "data", "value", "op"):
			set(&f.command)
		}
	case reflect.Bool:
		switch {
		case has("pre"):
			set(&f.preVote)
		case has("done", "last", "final", "finish"):
			set(&f.done)
		case has("grant", "succ", "ok", "accept", "vote", "agree"):
			set(&f.ok)
		}
	case reflect.Slice:
		elem := field.Type.Elem()
		for elem.Kind() == reflect.Pointer {
			elem = elem.Elem()
		}
		if elem.Kind() == reflect.Struct && hasTermField(elem) {
			set(&f.entries)
		} else {
			set(&f.command)
		}
	default:
		if !has("index", "term") {
			set(&f.command)
		}
	}
}

// hasTermField reports whether the struct type t has a field with "term" in its name, and so looks like a log entry.
func hasTermField(t reflect.Type) bool {
	_, ok := t.FieldByNameFunc(func(name string) bool { return strings.Contains(normalizeName(name), "term") })
	return ok
}

// throughPointer reports whether a promoted field lies behind an embedded pointer, which may be nil.
func throughPointer(t reflect.Type, index []int) bool {
	for _, i := range index[:len(index)-1] {
		if t = t.Field(i).Type; t.Kind() == reflect.Pointer {
			return true
		}
	}
	return false
}

// normalizeName returns a name in lower case, without underscores.
func normalizeName(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }
