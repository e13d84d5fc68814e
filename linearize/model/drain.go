package model

import (
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// SplitDrains expands the "drain" operations that end Jepsen's queue tests. Each answered drain becomes one dequeue per
// element of its result, plus a final one that finds the queue empty. A drain isn't atomic, so other clients can take
// elements in between. SplitDrains also returns the line of the first drain, and false if there is none.
func SplitDrains(entries []history.Entry) (split []history.Entry, firstLine int, ok bool) {
	first := slices.IndexFunc(entries, isAnsweredDrain)
	if first < 0 {
		return entries, 0, false
	}

	for _, e := range entries {
		if isAnsweredDrain(e) {
			// Since the dequeues have the same client and times, the checkers keep them in this order.
			elements := e.Result.([]any)
			e.F = "dequeue"
			for _, e.Result = range elements {
				split = append(split, e)
			}
			e.Result = nil
		}
		split = append(split, e)
	}
	return split, entries[first].Line, true
}

func isAnsweredDrain(e history.Entry) bool {
	_, isList := e.Result.([]any)
	return e.F == "drain" && e.Outcome == linearize.Completed && e.Value == nil && isList
}
