package clients

import (
	"slices"
	"strings"
	"time"
)

// diagnose returns the mistake that best explains the response to wrong, and the operation that the mistake affected.
func diagnose(ops []*Operation, wrong *Operation) (Cause, *Operation) {
	for _, o := range ops {
		if o.Kind != Get && strings.Count(wrong.Response.Value, o.Value) > 1 {
			return appliedTwice, o
		}
	}
	if o := findWriteToOtherKey(ops, wrong); o != nil {
		return resultOfOtherEntry, o
	}
	isLocalRead := func(o *Operation) bool { return o.Kind == Get && o.RepliedLocally }
	allowStale := func(o *Operation) { o.Call = 0 }
	if o := findByRelaxing(ops, isLocalRead, allowStale); o != nil {
		return readsWithoutLog, o
	}
	lost := findLostAppend(ops, wrong)
	if lost != nil && lost.RepliedLocally {
		return ackBeforeCommit, lost
	}
	for _, o := range ops {
		retriedWrite := o.Kind != Get && o.Key == wrong.Key && o.Attempts > 1
		duplicate := modifiedCopy(o, func(o *Operation) { o.Outcome = Indeterminate })
		if retriedWrite && isClearlyLinearizable(append(slices.Clip(ops), duplicate)) {
			return appliedTwice, o
		}
	}
	if lost != nil {
		return resultOfOtherEntry, lost
	}
	return unknownCause, wrong
}

// findLostAppend returns an append that completed before read but is missing from it, although no put can have
// overwritten it.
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

// findByRelaxing applies relax to all matching operations. If the history is then linearizable, it restores them one
// by one, and returns the one that brings the violation back.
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

// findWriteToOtherKey returns a write to a different key whose value read has returned, or nil.
func findWriteToOtherKey(ops []*Operation, read *Operation) *Operation {
	for _, o := range ops {
		if read.Kind == Get && o.Kind != Get && o.Key != read.Key && strings.Contains(read.Response.Value, o.Value) {
			return o
		}
	}
	return nil
}
