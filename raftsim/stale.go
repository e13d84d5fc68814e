package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// IsStaleRead reports whether an answer to a read was out of date before the client sent the
// request: a change that had been committed by then is missing. It returns false if that can't
// be known, because the store's history is compacted.
func (w *World) IsStaleRead(op *record.Op) bool {
	read, ok := op.Request.(kv.RangeRequest)
	answer, answered := op.Response.(kv.RangeResponse)
	if !ok || !answered || op.Outcome != linearize.Answered || read.Revision > 0 {
		return false
	}
	committed, ok := w.record.RevisionBefore(op.Call)
	if !ok || committed <= answer.At() {
		return false
	}
	read.Revision = committed
	then, err := w.CommittedStore().Range(read)
	return err == nil && (then.Count != answer.Count || !slices.Equal(then.KVs, answer.KVs))
}

// HasLostWrite reports whether the leader lacks a write that a client takes for done.
func (w *World) HasLostWrite() bool {
	leader, last := w.Leader(), w.safety.CommitIndex()
	if leader == 0 || w.safety.HasCommitted(leader, last) {
		return false
	}
	for i := range w.record.NumOps() {
		op := w.record.Op(i)
		if op.Outcome == linearize.Answered && op.Effect.Applied && !w.safety.HasCommitted(leader, op.Effect.Index) {
			return true
		}
	}
	return false
}
