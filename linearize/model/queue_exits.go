package model

import (
	"math"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
)

// overtaking is the number of earlier values with which queueFeasible compares a new one.
const overtaking = 32

// exit is the time interval in which a value was dequeued.
type exit struct{ call, ret int64 }

// served returns the Model.Feasible of a queue with the given initial values. If a value was enqueued only once, the
// responses show when it was dequeued. So the search can abandon a state as soon as two values are in the wrong
// order, instead of when they reach the head.
func served(known []any) func([]linearize.Event[storeInput, any]) func(line) bool {
	return func(ops []linearize.Event[storeInput, any]) func(line) bool {
		exits, twice := exitsOf(known, ops)
		return func(s line) bool {
			switch s.moved {
			case took: // it can only have removed a value that no other dequeue returned
				return s.taken != nil && (twice[s.taken] || exits[s.taken].ret == math.MaxInt64)
			case stood:
				return true
			case put:
			}
			last, before := exits[s.entered.value], s.entered.below
			if twice[s.entered.value] {
				return true
			}
			for n := 0; before != nil && n < overtaking; n++ {
				if exits[before.value].call > last.ret && !twice[before.value] {
					return false
				}
				before = before.below
			}
			return last.ret >= 0
		}
	}
}

// exitsOf returns when each value was dequeued, and which values were enqueued more than once. An enqueue with an
// unknown outcome need not have happened if no dequeue returned its value. Such a value gets a negative interval, so
// that queueFeasible rejects states that contain it.
func exitsOf(known []any, ops []linearize.Event[storeInput, any]) (exits map[any]exit, twice map[any]bool) {
	exits, twice = map[any]exit{}, map[any]bool{}
	enter := func(v any, e exit) {
		_, entered := exits[v]
		twice[v] = entered
		exits[v] = e
	}
	for _, v := range known {
		enter(v, exit{0, math.MaxInt64})
	}
	for _, op := range ops {
		switch {
		case op.Input.put && op.Outcome == linearize.Answered:
			enter(op.Input.value, exit{0, math.MaxInt64})
		case op.Input.put:
			enter(op.Input.value, exit{-1, -1})
		}
	}
	for _, op := range ops {
		if !op.Input.put && op.Outcome == linearize.Answered && op.Output != nil {
			exits[op.Output] = exit{op.Call, op.Return}
		}
	}
	lost(ops, exits, twice)
	return exits, twice
}

// lost sets the earliest dequeue time for each value that no dequeue returned. Only a dequeue with an unknown outcome
// can have removed such a value, and each one enqueued earlier uses up another of those.
func lost(ops []linearize.Event[storeInput, any], exits map[any]exit, twice map[any]bool) {
	var takes, entered []int64
	var left []int
	for i, op := range ops {
		switch {
		case !op.Input.put && op.Outcome != linearize.Answered:
			takes = append(takes, op.Call)
		case op.Input.put && !twice[op.Input.value] && exits[op.Input.value].ret == math.MaxInt64:
			entered = append(entered, op.Return)
			left = append(left, i)
		}
	}
	slices.Sort(takes)
	slices.Sort(entered)
	for _, i := range left {
		e := exit{math.MaxInt64, math.MaxInt64}
		if before, _ := slices.BinarySearch(entered, ops[i].Call); before < len(takes) {
			e.call = takes[before]
		}
		exits[ops[i].Input.value] = e
	}
}
