package message

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// role is the meaning that a field of a message or log entry may have.
type role int

const (
	noRole role = iota
	// kindRole tells the kinds of messages apart, if they all share one struct.
	kindRole
	termRole
	indexRole
	entryTermRole
	commitRole
	entriesRole
	commandRole
	successRole
	rejectRole
	preVoteRole
	snapshotRole
	// doneRole marks the last chunk of a snapshot.
	doneRole
)

// candidateCache holds, for each struct type, the fields that may have each role.
var candidateCache sync.Map // reflect.Type → map[role][]reflect.StructField

// reader reads the fields of one message or log entry by their roles.
type reader struct {
	value      reflect.Value
	candidates map[role][]reflect.StructField
	// problem describes the first field that was missing or ambiguous.
	problem string
}

// newReader returns a reader for v. It finds no fields unless v is a struct, or points to one.
func newReader(v reflect.Value) *reader {
	if v = Field(v); v.Kind() != reflect.Struct {
		return &reader{}
	}

	cached, _ := candidateCache.Load(v.Type())
	candidates, ok := cached.(map[role][]reflect.StructField)
	if !ok {
		candidates = map[role][]reflect.StructField{}
		for _, field := range reflect.VisibleFields(v.Type()) {
			if field.IsExported() && !field.Anonymous {
				role := roleOf(field, v.Type())
				candidates[role] = append(candidates[role], field)
			}
		}
		candidateCache.Store(v.Type(), candidates)
	}
	return &reader{value: v, candidates: candidates}
}

// roleOf infers from the name and type of a field of the struct parent what it may mean.
func roleOf(field reflect.StructField, parent reflect.Type) role {
	name := normalizeName(field.Name)
	v := Field(reflect.Zero(field.Type))
	has := func(words ...string) bool { return containsAny(name, words...) }
	aboutEntry := has("last", "prev", "log", "include", "snap", "conflict", "xterm")
	_, hasLogTerm := parent.FieldByName("LogTerm") // only beside it is a plain Index known to be the preceding entry's
	integer := v.CanInt() || v.CanUint()
	flag := v.Kind() == reflect.Bool

	// The first match wins: "prevLogTerm" must not be taken for the sender's term.
	switch {
	case slices.Contains([]string{"type", "kind", "msgtype", "messagetype"}, name):
		return kindRole
	case integer && has("term") && aboutEntry:
		return entryTermRole
	case integer && has("term"):
		return termRole
	case integer && has("commit"):
		return commitRole
	case integer && ((aboutEntry && has("index", "idx", "pos")) || (name == "index" && hasLogTerm)),
		integer && has("prev", "last") && strings.HasSuffix(name, "entry"):
		return indexRole
	case has("snap") && (flag || field.Type == reflect.TypeFor[[]byte]()):
		return snapshotRole
	case flag && has("pre"):
		return preVoteRole
	case flag && has("done", "last", "final", "finish"):
		return doneRole
	case flag && has("reject", "denied", "refuse"):
		return rejectRole
	case flag && has("grant", "succ", "ok", "accept", "vote", "agree"):
		return successRole
	case v.Kind() == reflect.Slice && hasTermField(v.Type().Elem()):
		return entriesRole
	case flag, has("index", "term"), integer && !has("command", "cmd", "data", "value", "op"):
		return noRole
	}
	return commandRole
}

// noteProblem records why the message can't be read, unless an earlier problem is known.
func (r *reader) noteProblem(problem string) { r.problem = cmp.Or(r.problem, problem) }

// has reports whether some field may have the role.
func (r *reader) has(role role) bool { return len(r.candidates[role]) > 0 }

// get returns the field with the role. Among several candidates it accepts only one with a standard name, because a
// misread field would blame a correct Raft. If it finds none, it notes the problem and returns the zero Value.
func (r *reader) get(role role, standardNames ...string) reflect.Value {
	var names []string
	var found [][]int
	for _, field := range r.candidates[role] {
		names = append(names, field.Name)
		isField := func(name string) bool { return strings.EqualFold(name, normalizeName(field.Name)) }
		if len(r.candidates[role]) == 1 || slices.ContainsFunc(standardNames, isField) {
			found = append(found, field.Index)
		}
	}

	switch {
	case len(found) == 1:
		v, _ := r.value.FieldByIndexErr(found[0]) // an embedded pointer may be nil
		return Field(v)
	case len(names) == 0:
		r.noteProblem("has no field recognized as " + standardNames[0])
	default:
		r.noteProblem("has several fields that could be " + standardNames[0] + ": " + strings.Join(names, ", "))
	}
	return reflect.Value{}
}

// Field follows pointers and the named fields from v. As in protobuf, a nil pointer stands for a zero value. The result
// is not valid if there is no such field.
func Field(v reflect.Value, path ...string) reflect.Value {
	switch {
	case v.Kind() == reflect.Pointer && v.IsNil():
		return Field(reflect.Zero(v.Type().Elem()), path...)
	case v.Kind() == reflect.Pointer:
		return Field(v.Elem(), path...)
	case len(path) == 0:
		return v
	case v.Kind() == reflect.Struct:
		return Field(v.FieldByName(path[0]), path[1:]...)
	}
	return reflect.Value{}
}

// Int returns the value of the integer, of any type, at the path below v. It returns 0 for everything else.
func Int(v reflect.Value, path ...string) int {
	switch v = Field(v, path...); {
	case v.CanInt():
		return int(v.Int())
	case v.CanUint():
		return int(v.Uint())
	}
	return 0
}

// isTrue reports whether v is the bool true.
func isTrue(v reflect.Value) bool { return v.Kind() == reflect.Bool && v.Bool() }

// hasTermField reports whether t is or points to a struct with "term" in the name of a field, like a log entry.
func hasTermField(t reflect.Type) bool {
	isTerm := func(f reflect.StructField) bool { return containsAny(normalizeName(f.Name), "term") }
	t = Field(reflect.Zero(t)).Type()
	return t.Kind() == reflect.Struct && slices.ContainsFunc(reflect.VisibleFields(t), isTerm)
}

// containsAny reports whether name contains one of the words.
func containsAny(name string, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(name, word) })
}

// normalizeName returns a name in lower case, without underscores.
func normalizeName(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }
