package model

import (
	"math"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// maxLookBack is how many of a queue's older elements queueFeasible compares with the newest. Enqueues only compete
// with those that overlap them, and any limit is safe because Step still checks every dequeue.
const maxLookBack = 16

// enqueuesDistinctValues reports whether no value is added to the same queue twice.
func enqueuesDistinctValues(entries []history.Entry) bool {
	isEnqueued := map[mapEntry]bool{}
	for i := range entries {
		if e := &entries[i]; e.F == "enqueue" && e.Outcome != linearize.Refused {
			element := mapEntry{e.Key, toScalar(e.Value)}
			if isEnqueued[element] {
				return false
			}
			isEnqueued[element] = true
		}
	}
	return true
}

// queueFeasible implements Model.Feasible for a queue whose elements are all distinct.
//
// Without it, the search wouldn't notice that it has put two concurrent enqueues in the wrong order until they reach
// the head of the queue, and by then it would have tried every order of the elements behind them. The predicate rejects
// a new element right away if its dequeue returns before any dequeue that could remove an older element is called.
//
// If the two enqueues don't overlap, there's no other order to try. The predicate then accepts the state so that the
// search usually fails at the dequeue, which is the operation to blame.
func queueFeasible(ops []listEvent) func(listState) bool {
	enqueues, dequeues := map[any]*listEvent{}, map[any]*listEvent{}
	firstUnknownCall := int64(math.MaxInt64) // a dequeue without a response might remove any element
	for i := range ops {
		switch op := &ops[i]; {
		case op.Input.f == "drain":
			return nil
		case op.Input.f == "enqueue" && op.Outcome == linearize.Completed:
			enqueues[op.Input.value] = op
		case op.Input.f == "enqueue":
		case op.Outcome != linearize.Completed:
			firstUnknownCall = min(firstUnknownCall, op.Call)
		case dequeues[op.Output] == nil: // if two dequeues return an element, every order fails anyway
			dequeues[op.Output] = op
		}
	}

	earliestRemoval := func(value any) int64 {
		if dequeue := dequeues[value]; dequeue != nil {
			return dequeue.Call
		}
		return firstUnknownCall
	}
	isEnqueuedBefore := func(a, b any) bool {
		return enqueues[a] != nil && enqueues[b] != nil && enqueues[a].Return < enqueues[b].Call
	}

	return func(s listState) bool {
		if s.length < 2 || dequeues[s.newest.value] == nil {
			return true
		}

		newest, older := s.newest.value, s.newest
		deadline := dequeues[newest].Return
		for range min(s.length-1, maxLookBack) {
			older = older.previous
			if earliestRemoval(older.value) > deadline && !isEnqueuedBefore(older.value, newest) {
				return false
			}
		}
		return true
	}
}
