package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// corruption says that one member might have a wrong value for one key. That explains only the member's responses
// about the key, and whatever clients do after they have seen one.
type corruption struct {
	*Excuse
	member raft.ID
	key    string
	// since is the number of client events before the member got the wrong value.
	since int64
	// hasDiverged is set if a transaction has compared the value. The member might have taken the wrong branch, after
	// which any of its keys and revisions can be wrong.
	hasDiverged bool
}

// addCorruption records that c begins now, unless it's already known.
func (w *World) addCorruption(c corruption) {
	isKnown := slices.ContainsFunc(w.corruptions, func(x corruption) bool {
		return x.member == c.member && x.key == c.key && x.hasDiverged == c.hasDiverged
	})
	if !isKnown {
		c.since = w.record.LogicalTime()
		w.corruptions = append(slices.Clip(w.corruptions), c) // clones of the world share the slice
	}
}

// inheritCorruptions must be called when member id gets its store from a snapshot, which may contain any wrong value.
func (w *World) inheritCorruptions(id raft.ID) {
	for _, c := range w.corruptions {
		c.member = id
		w.addCorruption(c)
	}
}

// noteDivergence must be called when member id applies r.
func (w *World) noteDivergence(id raft.ID, r kv.Request) {
	for _, c := range w.corruptions {
		if c.member == id && comparesValue(r, c.key) {
			c.hasDiverged = true
			w.addCorruption(c)
			w.addExcuse(c.Fault, property.Divergence)
		}
	}
}

func comparesValue(r kv.Request, key string) bool {
	txn, _ := r.(kv.TxnRequest)
	isOfValue := func(c kv.Compare) bool { return c.Target == kv.TargetValue && c.Span().Contains(key) }
	isNested := func(r kv.Request) bool { return comparesValue(r, key) }
	return slices.ContainsFunc(txn.Compare, isOfValue) ||
		slices.ContainsFunc(txn.Success, isNested) || slices.ContainsFunc(txn.Failure, isNested)
}

// affectsOp reports whether c can explain a wrong response to op.
func (c *corruption) affectsOp(op *record.Op) bool {
	mightRespond := op.Member == c.member
	switch op.Request.(type) {
	case kv.LeaseKeepAliveRequest, kv.LeaseTimeToLiveRequest: // a follower passes on the leader's response
		mightRespond = true
	}
	return mightRespond && op.Return > c.since && op.Outcome != linearize.Unknown &&
		(c.hasDiverged || trace.TouchesKey(op.Request, c.key))
}

// affectsDelivery reports whether c can explain a wrong response on a watch stream.
func (c *corruption) affectsDelivery(d *record.Delivery) bool {
	hasKey := func(e kv.Event) bool { return e.KV.Key == c.key }
	return d.Member == c.member && d.LogicalTime > c.since &&
		(c.hasDiverged || slices.ContainsFunc(d.Response.Events, hasKey))
}

// seenCorruption returns a corruption that has had an effect by logicalTime, on a whole store or on one of the selected
// clients. It returns nil if there is none.
func (w *World) seenCorruption(logicalTime int64, isSelected func(client int) bool) *Excuse {
	deliveries := w.record.Deliveries()
	for _, c := range w.corruptions {
		if c.hasDiverged && c.since < logicalTime {
			return c.Excuse
		}
		for i := range w.record.NumOps() {
			if op := w.record.Op(i); op.Return <= logicalTime && c.affectsOp(&op) && isSelected(op.Client) {
				return c.Excuse
			}
		}
		for i := range deliveries.Len() {
			if d := deliveries.At(i); d.LogicalTime <= logicalTime && c.affectsDelivery(&d) && isSelected(d.Client) {
				return c.Excuse
			}
		}
	}
	return nil
}

// CorruptionOf returns the corruption that can explain a wrong response to op or a wrong [record.Effect], or nil.
func (w *World) CorruptionOf(op *record.Op) *Excuse {
	for _, c := range w.corruptions {
		// The effect comes from the first member to apply the operation, which needn't be the one that responds.
		affectsEffect := op.Effect.Applied && op.Effect.At >= c.At && trace.TouchesKey(op.Request, c.key)
		if affectsEffect || c.affectsOp(op) {
			return c.Excuse
		}
	}
	return nil
}

// WithoutCorruption returns the first corruption that has had an effect by logicalTime, and a view of the run in which
// clients never received a response that a corruption can explain. Any violation that remains has another cause. The
// view is only for checkers, and must not be run. Both results are nil if no corruption has had an effect.
func (w *World) WithoutCorruption(logicalTime int64) (*Excuse, *World) {
	excuse := w.seenCorruption(logicalTime, func(int) bool { return true })
	if excuse == nil {
		return nil, nil
	}

	view := *w
	view.corruptions = nil
	view.record = w.record.Clone()
	for i := range w.record.NumOps() {
		op := w.record.Op(i)
		if slices.ContainsFunc(w.corruptions, func(c corruption) bool { return c.affectsOp(&op) }) {
			op.Outcome, op.Response, op.Err = linearize.Unknown, nil, nil
			view.record.SetOp(i, op)
		}
	}

	isCut := map[uint64]bool{} // the rest of such a stream would seem to follow a gap
	for i, d := range w.record.Deliveries().Slice() {
		isAffected := slices.ContainsFunc(w.corruptions, func(c corruption) bool { return c.affectsDelivery(&d) })
		if isAffected || isCut[d.Stream] {
			isCut[d.Stream] = true
			d.Response = watch.Response{Canceled: true}
			view.record.SetDelivery(i, d)
		}
	}
	return excuse, &view
}
