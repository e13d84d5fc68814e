package kvcheck

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/budget"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// replayer replays a plan on the specification and compares every response. It asks its filler for the operation in
// each gap, and backtracks when a response does not match.
type replayer struct {
	*replayPlan
	*budget.Budget
	store *spec.Store
	// placed is the order of effect so far.
	placed []int32
	// filler fills gaps. It is nil if there are none.
	filler gapFiller
	// earlyRevokes holds the revokes that were placed before their read slot, because they created its revision. A revoke's
	// response does not say whether it did.
	earlyRevokes map[int32]bool
	// logIndices maps operations to their indices in the applied log. It is used only to order compactions and lease
	// requests.
	logIndices map[int32]uint64
	// ambiguousLeases is set if another order of concurrent lease requests might have left other leases alive. A later mismatch
	// then proves nothing.
	ambiguousLeases bool
	// err is the error with which the specification refused the last operation.
	err error
	// deepest is the furthest position at which the replay failed, and mismatch describes that failure.
	deepest  int
	mismatch *replayMismatch
}

// replayMismatch describes an operation whose response the replay could not reproduce.
type replayMismatch struct {
	op       int
	revision kv.Revision
	// want is the correct answer. It is nil for a lease request or an error.
	want kv.Response
	err  error
	// gap is the revision that could not be filled, or 0.
	gap kv.Revision
}

// gapFiller chooses the operations that created the revisions that no response accounts for.
type gapFiller interface {
	// fill creates the next revision, just before position at of the plan's order. It reports whether it could.
	fill(at int) bool
	// backtrack revises the latest choice that could affect the keys, and undoes everything after it. It returns the
	// position at which to continue, or −1 if no choice is left.
	backtrack(keys *keySet) int
	// takeConflictKeys returns the keys that made the last fill fail, or nil if it succeeded.
	takeConflictKeys() *keySet
}

func newReplayer(p *replayPlan, b *budget.Budget, applied []linearize.AppliedEntry) *replayer {
	w := &replayer{replayPlan: p, Budget: b, store: spec.New(spec.Options{KeepPast: p.readsPast}), placed: make([]int32, 0, len(p.order)+len(p.gaps)), earlyRevokes: map[int32]bool{}}
	if p.hasRevisionless {
		w.logIndices = make(map[int32]uint64, len(applied))
		for _, a := range applied {
			if a.Op >= 0 {
				w.logIndices[int32(a.Op)] = a.Index
			}
		}
	}
	for i := range p.history {
		addIfUnknownGrant(w.store, &p.history[i])
	}
	return w
}

// addIfUnknownGrant passes op to the store if it is a lease grant with an unknown outcome.
func addIfUnknownGrant(s *spec.Store, op *linearize.Operation) {
	if grant, ok := op.Request.(kv.LeaseGrantRequest); ok && op.Outcome == linearize.Unknown {
		s.AddUnknownGrant(grant, op.Call)
	}
}

// useLogFiller arranges for gaps to be filled from the applied log. It returns false if the log does not cover them all.
func (w *replayer) useLogFiller(applied []linearize.AppliedEntry) bool {
	f := newLogFiller(w, applied)
	if f != nil {
		w.filler = f
	}
	return f != nil
}

// useSearchFiller arranges for gaps to be filled by a search, with watch events as additional evidence.
func (w *replayer) useSearchFiller(watched []kv.Event) {
	if len(w.gaps) > 0 {
		w.store.SetJournaling(true)
		w.filler = newSearchFiller(w, watched)
	}
}

// run replays the whole plan and reports whether all responses match. The result is meaningless if the budget is used
// up.
func (w *replayer) run() bool { return w.runTo(len(w.order)) }

// runTo is like run, but stops before position end.
func (w *replayer) runTo(end int) bool {
	for at := 0; at < end; {
		next := w.advance(at)
		if w.Exhausted {
			return false
		}
		if next < 0 {
			next = w.backtrack(w.failedKeys(at))
			if next < 0 {
				return false
			}
		}
		at = next
	}
	return true
}

// advance fills one gap before position at or, if there is none, replays the operation there. It returns the next
// position, or −1 on a mismatch.
func (w *replayer) advance(at int) int {
	s := w.slots[at]
	before := s.revision()
	if !s.isRead() {
		before--
	}
	if w.store.Revision() < before {
		if w.filler == nil || !w.filler.fill(at) {
			w.recordMismatch(at, &replayMismatch{op: int(w.order[at]), revision: w.store.Revision(), gap: w.store.Revision() + 1})
			return -1
		}
		return at
	}
	if s.isRead() && w.hasRevisionless {
		return w.placeReadSlot(at)
	}
	if !w.place(at) {
		return -1
	}
	return at + 1
}

// place replays the operation at a position and, if its response matches, appends it to the linearization.
func (w *replayer) place(at int) bool {
	i := w.order[at]
	op := &w.history[i]
	if !w.Spend() {
		return false
	}
	if w.slots[at].isRead() != (w.store.Revision() == w.slots[at].revision()) {
		w.recordMismatch(at, &replayMismatch{op: int(i), revision: w.store.Revision()})
		return false
	}
	until := op.Return
	if w.firstReturn != nil && !w.slots[at].isRead() {
		until = w.firstReturn[at]
	}
	if !w.replay(op, until) {
		w.recordWrongResponse(at)
		return false
	}
	w.placed = append(w.placed, i)
	return true
}

// replay executes an operation and reports whether its answer fits. until is the earliest
// return of this operation and all later ones.
func (w *replayer) replay(op *linearize.Operation, until int64) bool {
	w.store.SetGrantDeadline(until)
	w.err = nil
	if w.hasRevisionless && spec.IsLeaseRequest(op.Request) {
		return w.store.ApplyLease(op.Request, op.Response)
	}
	w.err = w.store.Apply(op.Request)
	return w.err == nil && w.store.Matches(op.Request, op.Response)
}

// recordMismatch records a mismatch, unless one at the same or a later position is known.
func (w *replayer) recordMismatch(at int, s *replayMismatch) {
	if w.mismatch == nil || at > w.deepest {
		w.deepest, w.mismatch = at, s
	}
}

// recordWrongResponse records a mismatch at a position, together with the response that the specification gave.
func (w *replayer) recordWrongResponse(at int) {
	if w.mismatch != nil && at <= w.deepest {
		return
	}
	op := &w.history[w.order[at]]
	s := &replayMismatch{op: int(w.order[at]), revision: w.store.Revision()}
	switch {
	case spec.IsLeaseRequest(op.Request):
	case w.err != nil:
		s.err = w.err
	default:
		s.want = w.store.Response(op.Request)
	}
	w.recordMismatch(at, s)
}

// failedKeys returns the keys on which the failure at a position depends.
func (w *replayer) failedKeys(at int) *keySet {
	if w.filler != nil {
		if keys := w.filler.takeConflictKeys(); keys != nil {
			return keys
		}
	}
	keys := &keySet{}
	if w.hasRevisionless && w.slots[at].isRead() {
		keys.all = true
		return keys
	}
	keys.addRequest(w.history[w.order[at]].Request)
	return keys
}

// backtrack revises a choice of the filler. It returns the position at which to continue, or −1.
func (w *replayer) backtrack(keys *keySet) int {
	if w.filler == nil {
		return -1
	}
	return w.filler.backtrack(keys)
}

// linearization returns the order of effect so far, as indices of the history.
func (w *replayer) linearization() []int {
	order := make([]int, len(w.placed))
	for k, i := range w.placed {
		order[k] = int(i)
	}
	return order
}
