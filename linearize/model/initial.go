package model

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// Initial is the initial state of a model. With the zero Initial, a register begins with
// nil, a set is empty, and so on.
type Initial struct {
	rest start
	keys map[string]start
}

// start is the initial value of one key.
type start struct {
	given bool
	// observed is set if the value is unknown, and is inferred from the first response that depends on it.
	observed bool
	// value is a plain value, or a list of them.
	value any
}

// Observed is an unknown initial state. Any state that explains the answers is accepted.
var Observed = Initial{rest: start{given: true, observed: true}}

// ParseInitial reads initial values: VALUE for all keys, KEY=VALUE for one. A VALUE is a
// number, nil, true, false, a text with or without quotes, a list such as [1 2], or the
// word observed.
func ParseInitial(args []string) (Initial, error) {
	var i Initial
	for _, arg := range args {
		key, value, keyed := strings.Cut(arg, "=")
		if !keyed || strings.ContainsAny(key, `"[`) {
			if i.rest.given {
				return i, fmt.Errorf("there are two values for all keys, the second is %q: for a single key write KEY=VALUE", arg)
			}
			i.rest = parseStart(arg)
			continue
		}
		if key == "" {
			return i, fmt.Errorf("%q has no key before its =: write KEY=VALUE, or quote a text that has a =", arg)
		}
		if _, ok := i.keys[key]; ok {
			return i, fmt.Errorf("there are two values for the key %s", key)
		}
		if i.keys == nil {
			i.keys = map[string]start{}
		}
		i.keys[key] = parseStart(value)
	}
	return i, nil
}

func parseStart(text string) start {
	if text == "observed" {
		return start{given: true, observed: true}
	}
	inner, isList := strings.CutPrefix(text, "[")
	inner, closed := strings.CutSuffix(inner, "]")
	if !isList || !closed {
		return start{given: true, value: parseScalar(text)}
	}
	list := []any{}
	quoted := false
	for word := range strings.FieldsFuncSeq(inner, func(r rune) bool {
		if r == '"' {
			quoted = !quoted
		}
		return !quoted && (r == ' ' || r == ',')
	}) {
		list = append(list, parseScalar(word))
	}
	return start{given: true, value: list}
}

func parseScalar(text string) any {
	switch text {
	case "nil", "null":
		return nil
	case "true", "false":
		return text == "true"
	}
	if inner, ok := strings.CutPrefix(text, `"`); ok {
		text = strings.TrimSuffix(inner, `"`)
	}
	return scalar(text)
}

// of returns the initial value of a key.
func (i Initial) of(key string) start {
	if s, ok := i.keys[key]; ok {
		return s
	}
	return i.rest
}

// unknownKey returns the first key with an initial value that no operation uses, or "".
func (i Initial) unknownKey(entries []history.Entry) string {
	if len(i.keys) == 0 {
		return ""
	}
	known := map[string]bool{}
	for n := range entries {
		known[entries[n].Key] = true
		txn, _ := entries[n].Value.([]any)
		for _, item := range txn {
			if op, ok := item.([]any); ok && len(op) == 3 {
				known[history.Text(op[1])] = true
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(i.keys)) {
		if !known[key] {
			return key
		}
	}
	return ""
}

func (i Initial) observes() bool {
	//castaway:unordered any one of them counts
	for _, s := range i.keys {
		if s.observed {
			return true
		}
	}
	return i.rest.observed
}

// values returns the elements of all initial lists.
func (i Initial) values() []any {
	list, _ := i.rest.value.([]any)
	all := slices.Clone(list)
	//castaway:unordered they are only looked up
	for _, s := range i.keys {
		list, _ := s.value.([]any)
		all = append(all, list...)
	}
	return all
}

// list returns the initial elements of a set, queue or stack.
func (s start) list() ([]any, error) {
	list, ok := s.value.([]any)
	if s.given && !s.observed && !ok {
		return nil, errors.New("it contains several values: give a list such as [1 2]")
	}
	return list, nil
}

// errNotObserved is returned by models whose initial state can't be inferred from a response.
var errNotObserved = errors.New("the answers can't show the initial state: give the value")

// early returns a predicate that reports whether an operation may be the first to reveal a key's initial value: it
// was called before any operation on that key had returned. touched lists the keys that an operation reads or writes.
func early[I, O any](ops []linearize.Event[I, O], touched func(*linearize.Event[I, O]) []string) func(call int64, key string) bool {
	settled := map[string]int64{}
	for i := range ops {
		if op := &ops[i]; op.Outcome == linearize.Answered {
			for _, key := range touched(op) {
				if at, ok := settled[key]; !ok || op.Return < at {
					settled[key] = op.Return
				}
			}
		}
	}
	return func(call int64, key string) bool {
		at, ok := settled[key]
		return !ok || call <= at
	}
}

// unseen is an initial value that no response has revealed yet. excluded lists the values that failed
// compare-and-swaps have ruled out, as sorted lines, so that states can be compared with ==.
type unseen struct{ not string }

func (u unseen) name(v any) string { return fmt.Sprintf("%T %q\n", v, fmt.Sprint(v)) }

// can reports whether the value may be v.
func (u unseen) can(v any) bool {
	return !slices.Contains(strings.SplitAfter(u.not, "\n"), u.name(v))
}

// without returns a copy of u that also rules out v.
func (u unseen) without(v any) unseen {
	if !u.can(v) {
		return u
	}
	names := append(strings.SplitAfter(u.not, "\n"), u.name(v))
	slices.Sort(names)
	return unseen{strings.Join(names, "")}
}

// String describes the state.
func (u unseen) String() string { return "not seen yet" }
