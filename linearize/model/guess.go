package model

import (
	"errors"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize/history"
)

// Guess chooses a model for a history from its function names and result types. It returns the model's name and, if
// the choice is not certain, the reason for it. It returns an error if no model fits or if several do.
func Guess(entries []history.Entry) (name, why string, err error) {
	if len(entries) == 0 {
		return "register", "it has no operations", nil
	}
	if entries[0].Request != nil {
		return "etcd", "", nil // only histories of etcd contain requests
	}

	s := shapeOf(entries)
	switch {
	case s.appends:
		return "", "", errors.New("no model here supports transactions that append to lists (list-append): " +
			"check them with Elle")
	case s.callsAny("txn"):
		return "multi-register", "it has txn", nil
	case s.callsAny("transfer"):
		return "bank", "it has transfer", nil
	case s.callsAny("enqueue", "dequeue", "drain"):
		return "queue", "it has " + s.matched, nil
	case s.callsAny("push", "pop"):
		return "stack", "it has " + s.matched, nil
	case s.callsAny("acquire", "release", "lock", "unlock"):
		// Results that name a client suggest a lock with an owner, but not which kind.
		if s.namesClients {
			return "", "", errors.New("acquire and release fit several models: " +
				"use --model with one of lock, reentrant-lock, semaphore")
		}
		return "mutex", "it has " + s.matched, nil
	case s.callsAny("increment", "decrement", "add-and-get"):
		return "counter", "it has " + s.matched, nil
	case s.callsAny("add") && s.numbers:
		return "counter", "it has add, and its reads return numbers", nil
	case s.callsAny("add") && s.lists:
		return "set", "it has add, and its reads return lists", nil
	case s.callsAny("add", "remove", "contains"):
		return "set", "it has " + s.matched, nil
	case s.callsAny("cas"):
		return "cas-register", "it has cas", nil
	case s.callsAny("append", "get", "put"):
		return "append-kv", "it has " + s.matched, nil
	case s.maps && !s.callsAny("write"):
		return "bank", "its reads return maps of balances", nil
	}
	return "register", "it has " + strings.Join(s.functionOrder, " and "), nil
}

// historyShape summarizes the function names and result types in a history, from which Guess chooses a model.
type historyShape struct {
	functions     map[string]bool
	functionOrder []string
	// matched is the operation name, such as "enqueue", that suggested a model. It is shown to the user as the
	// reason.
	matched string
	// lists, maps and numbers are set if some read returned a value of that type.
	lists, maps, numbers bool
	// appends is set if some transaction in the history appends to a list. namesClients is set if some result has a
	// "client" field, as in Jepsen's lock tests.
	appends, namesClients bool
}

// callsAny reports whether the history calls any of functions, and stores the first match in s.matched.
func (s *historyShape) callsAny(functions ...string) bool {
	for _, f := range functions {
		if s.functions[f] {
			s.matched = f
			return true
		}
	}
	return false
}

// shapeOf collects the function names and result types that occur in entries.
func shapeOf(entries []history.Entry) *historyShape {
	s := &historyShape{functions: map[string]bool{}}
	for i := range entries {
		e := &entries[i]
		if !s.functions[e.F] {
			s.functions[e.F] = true
			s.functionOrder = append(s.functionOrder, e.F)
		}

		switch e.F {
		case "read":
			switch r := e.Result.(type) {
			case []any:
				s.lists = true
			case map[string]any:
				s.maps = true
			default:
				_, isNumber := toScalar(r).(int64)
				s.numbers = s.numbers || isNumber
			}
		case "txn":
			s.appends = s.appends || hasListAppend(e.Value)
		}

		_, named := clientOf(e)
		s.namesClients = s.namesClients || named
	}
	return s
}

// hasListAppend reports whether txn, a Jepsen transaction of the form [[f key value] …], contains an append.
func hasListAppend(txn any) bool {
	list, _ := txn.([]any)
	return slices.ContainsFunc(list, func(item any) bool {
		op, _ := item.([]any)
		return len(op) > 0 && history.Text(op[0]) == "append"
	})
}

// SplitKeys detects histories from Jepsen's independent (multi-key) generators, in which all values are [key value]
// pairs and at least one is [key nil], as in a read. For such a history, it returns true and a copy of entries with
// each pair split into Key and Value. Otherwise, it returns entries and false.
func SplitKeys(entries []history.Entry) ([]history.Entry, bool) {
	marked := false
	for i := range entries {
		e := &entries[i]
		key, value, ok := asKeyValue(e.Value)
		if !ok || e.Key != "" || e.Request != nil {
			return entries, false
		}
		resultKey, _, isPair := asKeyValue(e.Result)
		hasResult := e.Result != nil && e.Result != false // a failed cas returns false, without a key
		if hasResult && (!isPair || resultKey != key) {
			return entries, false
		}
		marked = marked || value == nil
	}
	if !marked {
		return entries, false
	}

	split := slices.Clone(entries)
	for i := range split {
		e := &split[i]
		e.Key, e.Value, _ = asKeyValue(e.Value)
		if _, result, ok := asKeyValue(e.Result); ok {
			e.Result = result
		}
	}
	return split, true
}

// asKeyValue splits v if it is a two-element list [key value].
func asKeyValue(v any) (key string, value any, ok bool) {
	list, isList := v.([]any)
	if !isList || len(list) != 2 || list[0] == nil {
		return "", nil, false
	}
	if _, nested := list[0].([]any); nested {
		// A list of lists, such as a transaction of two operations, is not a pair.
		return "", nil, false
	}
	return history.Name(list[0]), list[1], true
}
