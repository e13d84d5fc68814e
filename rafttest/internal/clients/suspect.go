package clients

import (
	"slices"
	"strings"
	"time"
)

// diagnose returns the mistake that best explains the non-linearizable response of the operation violating, and the
// operation that the mistake affected, such as a write that was applied twice.
func diagnose(ops []*Operation, violating *Operation) (Cause, *Operation) {
	for _, o := range ops {
		if o.Kind != Get && strings.Count(violating.Response.Value, o.Value) > 1 {
			return appliedTwice, o
		}
	}
	if o := findWriteToOtherKey(ops, violating); o != nil {
		return resultOfOtherEntry, o
	}
	isLocalRead := func(o *Operation) bool { return o.Kind == Get && o.RepliedLocally }
	allowStale := func(o *Operation) { o.Call = 0 }
	if o := findByRelaxing(ops, isLocalRead, allowStale); o != nil {
		return readsWithoutLog, o
	}
	lost := findLostAppend(ops, violating)
	if lost != nil && lost.RepliedLocally {
		return ackBeforeCommit, lost
	}
	for _, o := range ops {
		retriedWrite := o.Kind != Get && o.Key == violating.Key && o.Attempts > 1
		duplicate := modifiedCopy(o, func(o *Operation) { o.Outcome = Indeterminate })
		if retriedWrite && isClearlyLinearizable(append(slices.Clip(ops), duplicate)) {
			return appliedTwice, o
		}
	}
	if lost != nil {
		return resultOfOtherEntry, lost
	}
	return unknownCause, violating
}

// findLostAppend returns an append that completed before read began but is missing from read's result, although no put
// can have overwritten it. It returns nil if there is none.
func findLostAppend(ops []*Operation, read *Operation) *Operation {
	var put time.Duration // when the last put returned
	for _, o := range ops {
		if o.Kind == Put && o.Key == read.Key {
			put = max(put, o.Return)
			if o.Outcome != Completed {
				return nil
			}
		}
	}
	for _, o := range ops {
		mustBeVisible := o.Key == read.Key && o.Outcome == Completed && o.Call > put && o.Return < read.Call
		if o.Kind == Append && mustBeVisible && !strings.Contains(read.Response.Value, o.Value) {
			return o
		}
	}
	return nil
}

// findByRelaxing tests a hypothesis: it weakens, with relax, copies of all operations that matches selects. If the
// history becomes linearizable, it restores them one by one and returns the operation that brings the violation back.
// Otherwise it returns nil.
func findByRelaxing(ops []*Operation, matches func(*Operation) bool, relax func(*Operation)) *Operation {
	other := slices.Clone(ops)
	for i, o := range ops {
		if matches(o) {
			other[i] = modifiedCopy(o, relax)
		}
	}
	if !isClearlyLinearizable(other) {
		return nil
	}
	for i, o := range ops {
		if other[i] = o; isViolation(other) {
			return o
		}
	}
	return nil
}

// findWriteToOtherKey returns a write whose value appears in read's result although it was written to another key, or
// nil.
func findWriteToOtherKey(ops []*Operation, read *Operation) *Operation {
	for _, o := range ops {
		if read.Kind == Get && o.Kind != Get && o.Key != read.Key && strings.Contains(read.Response.Value, o.Value) {
			return o
		}
	}
	return nil
}
