package model

import (
	"math"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
)

// orderLookback is the number of previously enqueued values against which queueFeasible checks a new value's FIFO
// order.
const orderLookback = 32

// dequeueInterval is the time interval in which a value was dequeued.
type dequeueInterval struct{ call, ret int64 }

// queueFeasible returns the Model.Feasible of a queue with the given initial values. If a value was enqueued only
// once, the responses show when it was dequeued. So the search can abandon a state as soon as two values are in the
// wrong order, instead of when they reach the head.
func queueFeasible(initial []any) func([]linearize.Event[collectionInput, any]) func(queueState) bool {
	return func(ops []linearize.Event[collectionInput, any]) func(queueState) bool {
		intervals, duplicated := dequeueIntervals(initial, ops)
		return func(s queueState) bool {
			switch s.lastStep {
			case stepUnknownDequeue: // it can only have removed a value that no other dequeue returned
				return s.removed != nil && (duplicated[s.removed] || intervals[s.removed].ret == math.MaxInt64)
			case stepOther:
				return true
			case stepEnqueue:
			}
			last, before := intervals[s.enqueued.value], s.enqueued.below
			if duplicated[s.enqueued.value] {
				return true
			}
			for n := 0; before != nil && n < orderLookback; n++ {
				if intervals[before.value].call > last.ret && !duplicated[before.value] {
					return false
				}
				before = before.below
			}
			return last.ret >= 0
		}
	}
}

// dequeueIntervals returns when each value was dequeued in ops, and which values were enqueued more than once,
// counting the initial elements. A value that was never dequeued, and whose enqueue has an unknown outcome, gets a
// negative interval: the search can assume that this enqueue never happened.
func dequeueIntervals(
	initial []any, ops []linearize.Event[collectionInput, any],
) (intervals map[any]dequeueInterval, duplicated map[any]bool) {
	intervals, duplicated = map[any]dequeueInterval{}, map[any]bool{}
	enter := func(v any, e dequeueInterval) {
		_, entered := intervals[v]
		duplicated[v] = entered
		intervals[v] = e
	}
	for _, v := range initial {
		enter(v, dequeueInterval{0, math.MaxInt64})
	}
	for _, op := range ops {
		switch {
		case op.Input.put && op.Outcome == linearize.Completed:
			enter(op.Input.value, dequeueInterval{0, math.MaxInt64})
		case op.Input.put:
			enter(op.Input.value, dequeueInterval{-1, -1})
		}
	}
	for _, op := range ops {
		if !op.Input.put && op.Outcome == linearize.Completed && op.Output != nil {
			intervals[op.Output] = dequeueInterval{op.Call, op.Return}
		}
	}
	boundUnobservedDequeues(ops, intervals, duplicated)
	return intervals, duplicated
}

// boundUnobservedDequeues sets, in intervals, the earliest dequeue time of each unique value that no dequeue
// returned. Only dequeues with an unknown outcome can remove such values, so the n-th value can't leave the queue
// before the n-th of those dequeues is called.
func boundUnobservedDequeues(
	ops []linearize.Event[collectionInput, any], intervals map[any]dequeueInterval, duplicated map[any]bool,
) {
	var unknownDequeues, entered []int64
	var unobserved []int
	for i, op := range ops {
		switch {
		case !op.Input.put && op.Outcome != linearize.Completed:
			unknownDequeues = append(unknownDequeues, op.Call)
		case op.Input.put && !duplicated[op.Input.value] && intervals[op.Input.value].ret == math.MaxInt64:
			entered = append(entered, op.Return)
			unobserved = append(unobserved, i)
		}
	}
	slices.Sort(unknownDequeues)
	slices.Sort(entered)
	for _, i := range unobserved {
		e := dequeueInterval{math.MaxInt64, math.MaxInt64}
		if before, _ := slices.BinarySearch(entered, ops[i].Call); before < len(unknownDequeues) {
			e.call = unknownDequeues[before]
		}
		intervals[ops[i].Input.value] = e
	}
}
