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
	allKeys initialValue
	keys    map[string]initialValue
}

// initialValue is the initial value of one key.
type initialValue struct {
	given bool
	// observed is set if the value is unknown, and is inferred from the first response that depends on it.
	observed bool
	// value is a scalar or, for a set, queue or stack, a []any of scalars.
	value any
}

// observedInitial stands for --initial observed: the initial state is unknown, and is inferred from the responses.
var observedInitial = Initial{allKeys: initialValue{given: true, observed: true}}

// ParseInitial parses the arguments of `castaway check --initial`: VALUE for all keys, or KEY=VALUE for one. A VALUE is
// a number, nil, true, false, a string with or without quotes, a list such as [1 2], or "observed" to infer it from the
// responses.
func ParseInitial(args []string) (Initial, error) {
	var i Initial
	for _, arg := range args {
		key, value, keyed := strings.Cut(arg, "=")
		// An = after a quote or a bracket is part of the value.
		if !keyed || strings.ContainsAny(key, `"[`) {
			if i.allKeys.given {
				return i, fmt.Errorf("there are two values for all keys, the second is %q: "+
					"for a single key write KEY=VALUE", arg)
			}
			i.allKeys = parseInitialValue(arg)
			continue
		}

		if key == "" {
			return i, fmt.Errorf("%q has no key before its =: write KEY=VALUE, or quote a string that contains =", arg)
		}
		if _, ok := i.keys[key]; ok {
			return i, fmt.Errorf("there are two values for the key %s", key)
		}
		if i.keys == nil {
			i.keys = map[string]initialValue{}
		}
		i.keys[key] = parseInitialValue(value)
	}
	return i, nil
}

// parseInitialValue parses one value of the --initial flag: a scalar, a list such as [1 2], or "observed" to infer the
// value from the responses.
func parseInitialValue(text string) initialValue {
	if text == "observed" {
		return initialValue{given: true, observed: true}
	}
	inner, isList := strings.CutPrefix(text, "[")
	inner, closed := strings.CutSuffix(inner, "]")
	if !isList || !closed {
		return initialValue{given: true, value: parseScalar(text)}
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
	return initialValue{given: true, value: list}
}

// parseScalar parses text as nil, a boolean, an integer, or else a string with optional quotes.
func parseScalar(text string) any {
	switch text {
	case "nil", "null":
		return nil
	case "true", "false":
		return text == "true"
	}
	if inner, ok := strings.CutPrefix(text, `"`); ok {
		return strings.TrimSuffix(inner, `"`) // even "7", for DistinguishTypes
	}
	return toScalar(text)
}

// forKey returns the initial value of a key.
func (i Initial) forKey(key string) initialValue {
	if s, ok := i.keys[key]; ok {
		return s
	}
	return i.allKeys
}

// unusedKey returns the first key that has an initial value in i but does not occur in entries, or "" if there is
// none.
func (i Initial) unusedKey(entries []history.Entry) string {
	if len(i.keys) == 0 {
		return ""
	}

	known := map[string]bool{}
	for n := range entries {
		known[entries[n].Key] = true
		for _, account := range accountsOf(&entries[n]) {
			known[account] = true
		}
		// A transaction names its keys in its value, a list of [f key value].
		txn, _ := entries[n].Value.([]any)
		for _, item := range txn {
			if op, ok := item.([]any); ok && len(op) == 3 {
				known[history.Name(op[1])] = true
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

// anyObserved reports whether the initial value of any key is unknown, and must be inferred from the responses.
func (i Initial) anyObserved() bool {
	//castaway:unordered the loop only tests whether any element matches
	for _, s := range i.keys {
		if s.observed {
			return true
		}
	}
	return i.allKeys.observed
}

// list returns the initial elements of a set, queue or stack.
func (s initialValue) list() ([]any, error) {
	list, ok := s.value.([]any)
	// observed means that the elements are inferred from the responses, so the list is nil.
	if s.given && !s.observed && !ok {
		return nil, errors.New("it contains several values: give a list such as [1 2]")
	}
	return list, nil
}

// errNotObservable is returned by models whose initial state can't be inferred from a response.
var errNotObservable = errors.New("the initial state can't be inferred from the responses: specify it")

// firstObserverFunc returns a predicate on a call time and a key, which is true if none of ops on that key had
// returned before that time. An operation called then may be the first to reveal the key's initial value. keysOf
// returns the keys that an operation accesses.
func firstObserverFunc[I, O any](
	ops []linearize.Event[I, O], keysOf func(*linearize.Event[I, O]) []string,
) func(call int64, key string) bool {
	// settled holds the earliest return time for each key.
	settled := map[string]int64{}
	for i := range ops {
		if op := &ops[i]; op.Outcome == linearize.Completed {
			for _, key := range keysOf(op) {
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

// unknownValue is an initial value that no response has revealed yet.
type unknownValue struct {
	// excluded has a key for each value that a failed compare-and-swap has ruled out. It's a pointer so that the states
	// of a register can be compared with ==.
	excluded *stateMap
}

// typedText formats a scalar with its type, so that different scalars have different texts.
func typedText(v any) string { return fmt.Sprintf("%T %v", v, v) }

// mayBe reports whether a register's unknown initial value can be v. It returns false if a failed compare-and-swap has
// ruled v out.
func (u unknownValue) mayBe(v any) bool {
	_, isExcluded := u.excluded.get(typedText(v))
	return !isExcluded
}

// exclude returns a value like u that also rules out v.
func (u unknownValue) exclude(v any) unknownValue {
	return unknownValue{new(u.excluded.with(typedText(v), nil))}
}

// String returns a placeholder for the unknown initial value.
func (u unknownValue) String() string { return "not seen yet" }
