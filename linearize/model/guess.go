package model

import (
	"errors"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize/history"
)

// Guess chooses a model for a history from its function names and result types. If the choice is not certain, why
// gives the reason. Guess returns an error if no model fits or if several do.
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
	case s.has("txn"):
		return "multi-register", "it has txn", nil
	case s.has("transfer"):
		return "bank", "it has transfer", nil
	case s.has("enqueue", "dequeue"):
		return "queue", "it has " + s.matched, nil
	case s.has("push", "pop"):
		return "stack", "it has " + s.matched, nil
	case s.has("acquire", "release", "lock", "unlock"):
		if s.namesClients {
			return "", "", errors.New("acquire and release fit several models: " +
				"use --model with one of lock, reentrant-lock, semaphore")
		}
		return "mutex", "it has " + s.matched, nil
	case s.has("increment", "decrement", "add-and-get"):
		return "counter", "it has " + s.matched, nil
	case s.has("add") && s.numbers:
		return "counter", "it has add, and its reads return numbers", nil
	case s.has("add") && s.lists:
		return "set", "it has add, and its reads return lists", nil
	case s.has("add", "remove", "contains"):
		return "set", "it has " + s.matched, nil
	case s.has("cas"):
		return "cas-register", "it has cas", nil
	case s.has("append", "get", "put"):
		return "append-kv", "it has " + s.matched, nil
	case s.maps && !s.has("write"):
		return "bank", "its reads return maps of balances", nil
	}
	return "register", "it has " + strings.Join(s.functionOrder, " and "), nil
}

// historyShape is what Guess uses to choose a model.
type historyShape struct {
	functions     map[string]bool
	functionOrder []string
	// matched is the function that the last successful call of has matched.
	matched string
	// The types of results that reads returned.
	lists, maps, numbers bool
	// appends is set if a transaction appends to a list, and namesClients if a result names its client.
	appends, namesClients bool
}

// has reports whether the history calls any of the functions.
func (s *historyShape) has(functions ...string) bool {
	for _, f := range functions {
		if s.functions[f] {
			s.matched = f
			return true
		}
	}
	return false
}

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

func hasListAppend(txn any) bool {
	list, _ := txn.([]any)
	for _, item := range list {
		if op, ok := item.([]any); ok && len(op) > 0 && history.Text(op[0]) == "append" {
			return true
		}
	}
	return false
}

// SplitKeys separates the keys from values that are pairs [key value], as Jepsen's independent
// generators write them, and reports whether it did. It recognizes such a history if all
// values are pairs, including those of functions that need no value, such as a read of [7
// nil].
func SplitKeys(entries []history.Entry) ([]history.Entry, bool) {
	marked := false
	for i := range entries {
		e := &entries[i]
		key, value, ok := asKeyValue(e.Value)
		if !ok || e.Key != "" || e.Request != nil {
			return entries, false
		}
		resultKey, _, isPair := asKeyValue(e.Result)
		if e.Result != nil && e.Result != false && (!isPair || resultKey != key) {
			return entries, false
		}
		marked = marked || value == nil
	}
	if !marked {
		return entries, false
	}
	split := slices.Clone(entries)
	for i := range split {
		SplitKey(&split[i])
	}
	return split, true
}

// SplitKey separates the key from the value of one operation, if it is a pair.
func SplitKey(e *history.Entry) {
	key, value, ok := asKeyValue(e.Value)
	if !ok {
		return
	}
	e.Key, e.Value = key, value
	if _, result, ok := asKeyValue(e.Result); ok {
		e.Result = result
	}
}

// asKeyValue splits a list of a key and a value.
func asKeyValue(v any) (key string, value any, ok bool) {
	list, isList := v.([]any)
	if !isList || len(list) != 2 || list[0] == nil {
		return "", nil, false
	}
	if _, nested := list[0].([]any); nested {
		return "", nil, false
	}
	return history.Text(list[0]), list[1], true
}
