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
	// placed is the linearization so far.
	placed []int32
	// filler fills gaps. It is nil if there are none.
	filler gapFiller
	// earlyRevokes holds the revokes that were placed before their read slot, because they created its revision. A
	// revoke's response does not say whether it did.
	earlyRevokes map[int32]bool
	// logIndices maps operations to their indices in the applied log. It is used only to order compactions and lease
	// requests.
	logIndices map[int32]uint64
	// ambiguousLeases is set if another order of concurrent lease requests might have left other leases alive. A
	// later mismatch then proves nothing.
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
	// want is the correct response. It is nil for a lease request or an error.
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
	rp := &replayer{
		replayPlan:   p,
		Budget:       b,
		store:        spec.New(spec.Options{KeepPast: p.readsPast}),
		placed:       make([]int32, 0, len(p.order)+len(p.gaps)),
		earlyRevokes: map[int32]bool{},
	}
	if p.hasRevisionless {
		rp.logIndices = make(map[int32]uint64, len(applied))
		for _, a := range applied {
			if a.Op >= 0 {
				rp.logIndices[int32(a.Op)] = a.Index
			}
		}
	}
	for i := range p.history {
		addIfUnknownGrant(rp.store, &p.history[i])
	}
	return rp
}

// addIfUnknownGrant passes op to the store if it is a lease grant with an unknown outcome.
func addIfUnknownGrant(s *spec.Store, op *linearize.Operation) {
	if grant, ok := op.Request.(kv.LeaseGrantRequest); ok && op.Outcome == linearize.Unknown {
		s.AddUnknownGrant(grant, op.Call)
	}
}

// useLogFiller arranges for gaps to be filled from the applied log. It returns false if the log does not cover them
// all.
func (rp *replayer) useLogFiller(applied []linearize.AppliedEntry) bool {
	f := newLogFiller(rp, applied)
	if f != nil {
		rp.filler = f
	}
	return f != nil
}

// useSearchFiller arranges for gaps to be filled by a search, with watch events as additional evidence.
func (rp *replayer) useSearchFiller(watched []kv.Event) {
	if len(rp.gaps) > 0 {
		rp.store.SetJournaling(true)
		rp.filler = newSearchFiller(rp, watched)
	}
}

// run replays the whole plan and reports whether all responses match. The result is meaningless if the budget is used
// up.
func (rp *replayer) run() bool { return rp.runTo(len(rp.order)) }

// runTo is like run, but stops before position end.
func (rp *replayer) runTo(end int) bool {
	for at := 0; at < end; {
		next := rp.advance(at)
		if rp.Exhausted {
			return false
		}
		if next < 0 {
			next = rp.backtrack(rp.failedKeys(at))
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
func (rp *replayer) advance(at int) int {
	s := rp.slots[at]
	before := s.revision()
	if !s.isRead() {
		before--
	}
	if rp.store.Revision() < before {
		if rp.filler == nil || !rp.filler.fill(at) {
			rp.recordMismatch(at, &replayMismatch{
				op: int(rp.order[at]), revision: rp.store.Revision(), gap: rp.store.Revision() + 1,
			})
			return -1
		}
		return at
	}
	if s.isRead() && rp.hasRevisionless {
		return rp.placeReadSlot(at)
	}
	if !rp.place(at) {
		return -1
	}
	return at + 1
}

// place replays the operation at a position and, if its response matches, appends it to the linearization.
func (rp *replayer) place(at int) bool {
	i := rp.order[at]
	op := &rp.history[i]
	if !rp.Spend() {
		return false
	}
	if rp.slots[at].isRead() != (rp.store.Revision() == rp.slots[at].revision()) {
		rp.recordMismatch(at, &replayMismatch{op: int(i), revision: rp.store.Revision()})
		return false
	}
	until := op.Return
	if rp.firstReturn != nil && !rp.slots[at].isRead() {
		until = rp.firstReturn[at]
	}
	if !rp.replay(op, until) {
		rp.recordWrongResponse(at)
		return false
	}
	rp.placed = append(rp.placed, i)
	return true
}

// replay executes an operation and reports whether its response fits. until is the earliest
// return of this operation and all later ones.
func (rp *replayer) replay(op *linearize.Operation, until int64) bool {
	rp.store.SetGrantDeadline(until)
	rp.err = nil
	if rp.hasRevisionless && spec.IsLeaseRequest(op.Request) {
		return rp.store.ApplyLease(op.Request, op.Response)
	}
	rp.err = rp.store.Apply(op.Request)
	return rp.err == nil && rp.store.Matches(op.Request, op.Response)
}

// recordMismatch records a mismatch, unless one at the same or a later position is known.
func (rp *replayer) recordMismatch(at int, s *replayMismatch) {
	if rp.mismatch == nil || at > rp.deepest {
		rp.deepest, rp.mismatch = at, s
	}
}

// recordWrongResponse records a mismatch at a position, together with the response that the specification gave.
func (rp *replayer) recordWrongResponse(at int) {
	if rp.mismatch != nil && at <= rp.deepest {
		return
	}
	op := &rp.history[rp.order[at]]
	s := &replayMismatch{op: int(rp.order[at]), revision: rp.store.Revision()}
	switch {
	case spec.IsLeaseRequest(op.Request):
	case rp.err != nil:
		s.err = rp.err
	default:
		s.want = rp.store.Response(op.Request)
	}
	rp.recordMismatch(at, s)
}

// failedKeys returns the keys on which the failure at a position depends.
func (rp *replayer) failedKeys(at int) *keySet {
	if rp.filler != nil {
		if keys := rp.filler.takeConflictKeys(); keys != nil {
			return keys
		}
	}
	keys := &keySet{}
	if rp.hasRevisionless && rp.slots[at].isRead() {
		keys.all = true
		return keys
	}
	keys.addRequest(rp.history[rp.order[at]].Request)
	return keys
}

// backtrack revises a choice of the filler. It returns the position at which to continue, or −1.
func (rp *replayer) backtrack(keys *keySet) int {
	if rp.filler == nil {
		return -1
	}
	return rp.filler.backtrack(keys)
}

// linearization returns the linearization so far, as indices of the history.
func (rp *replayer) linearization() []int {
	order := make([]int, len(rp.placed))
	for k, i := range rp.placed {
		order[k] = int(i)
	}
	return order
}
