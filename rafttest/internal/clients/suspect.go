package clients

import (
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// diagnose returns the mistake that the history shows for the non-linearizable response of badOp, or nil. It also
// returns the operation that is affected, such as a write that was applied twice.
func diagnose(ops []*Operation, badOp *Operation) (*trace.Mistake, *Operation) {
	for _, o := range ops {
		if o.Kind != Get && strings.Count(badOp.Response.Value, o.Value) > 1 {
			return appliedTwice, o
		}
	}
	for _, o := range ops {
		writesOtherKey := o.Kind != Get && o.Key != badOp.Key
		if badOp.Kind == Get && writesOtherKey && strings.Contains(badOp.Response.Value, o.Value) {
			return nil, o
		}
	}

	if o := findStaleRead(ops); o != nil {
		return readsWithoutLog, o
	}

	if lost := findLostAppend(ops, badOp); lost != nil && lost.RepliedLocally {
		return ackBeforeCommit, lost
	}
	return nil, badOp
}

// findLostAppend returns an append that completed before readOp began but is missing from readOp's result, although no
// put can have overwritten it. It returns nil if there is none.
func findLostAppend(ops []*Operation, readOp *Operation) *Operation {
	var put time.Duration // when the last put returned
	for _, o := range ops {
		if o.Kind == Put && o.Key == readOp.Key {
			put = max(put, o.Return)
			if o.Outcome != Completed {
				// A put without a response may take effect at any later time.
				return nil
			}
		}
	}

	for _, o := range ops {
		isRead := readOp.Kind == Get && o.Key == readOp.Key
		mustBeVisible := isRead && o.Outcome == Completed && o.Call > put && o.Return < readOp.Call
		if o.Kind == Append && mustBeVisible && !strings.Contains(readOp.Response.Value, o.Value) {
			return o
		}
	}
	return nil
}

// findStaleRead returns a read to blame for a non-linearizable history, or nil. It allows all reads that a member
// served locally to be stale. If that makes the history linearizable, it restores them one by one, and returns the
// first that brings the violation back.
func findStaleRead(ops []*Operation) *Operation {
	other := slices.Clone(ops)
	for i, o := range ops {
		if o.Kind == Get && o.RepliedLocally {
			// A read that is called at time 0 may return any earlier value.
			other[i] = modifiedCopy(o, func(o *Operation) { o.Call = 0 })
		}
	}
	if !isClearlyLinearizable(other) {
		return nil
	}

	for i, o := range ops {
		other[i] = o
		if isViolation(other) {
			return o
		}
	}
	return nil
}
