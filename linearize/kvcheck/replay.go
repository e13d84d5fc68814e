package kvcheck

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/budget"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// replayer executes a history in revision order on the reference store, and compares every response. A gapFiller
// supplies the write for each unacknowledged revision, and backtracks when a response does not match.
type replayer struct {
	*replayPlan
	*budget.Budget
	store *spec.Store
	// linearized is the linearization so far, as history indices.
	linearized []int
	// filler supplies the writes that created the unacknowledged revisions. It is nil if there are no such revisions.
	filler gapFiller
	// deadEndKeys holds the keys involved if the filler has just found no write for a revision, and otherwise nil.
	deadEndKeys *keySet
	// earlyRevokes holds the history indices of the lease revokes that were already replayed as writes. A revoke is
	// sorted among the reads, because its response does not say whether it created a revision.
	earlyRevokes map[int]bool
	// logIndices maps operations to their indices in the applied log. It is used only to order compactions and lease
	// requests.
	logIndices map[int]uint64
	// ambiguousLeases is set if the replay had to guess the order of concurrent lease requests. A later wrong
	// response may be due to that guess, and so does not prove a violation.
	ambiguousLeases bool
	// err is the error, if any, that the reference store returned for the operation replayed last.
	err error
	// deepest is the furthest index in replayPlan.order that the backtracking search reached before failing.
	deepest int
	// mismatch describes the response at which the furthest-reaching replay attempt failed.
	mismatch *replayMismatch
}

// replayMismatch describes an operation whose recorded response the reference store could not reproduce.
type replayMismatch struct {
	op       int
	revision kv.Revision
	// want is the response that the reference store gave. It is nil for a lease request, or if the store returned an
	// error.
	want kv.Response
	err  error
	// gap is a revision that no write can have created, or 0 if the replay failed for another reason.
	gap kv.Revision
}

// gapFiller chooses the operations that created the revisions that no response accounts for.
type gapFiller interface {
	// fill applies a write that creates the store's next revision, just before replayPlan.order[pos]. It reports
	// whether it found such a write.
	fill(pos int) bool
	// backtrack revises the latest guess about which write created a revision, among the guesses that could affect
	// the given keys. It returns the index in replayPlan.order at which to resume, or −1 if no alternative is left.
	backtrack(keys *keySet) int
}

// newReplayer returns a replayer that executes p on an empty store, and charges its steps to b. If appliedLog is not
// nil, it suggests the order of compactions and lease requests.
func newReplayer(p *replayPlan, b *budget.Budget, appliedLog []linearize.AppliedEntry) *replayer {
	rp := &replayer{
		replayPlan:   p,
		Budget:       b,
		store:        spec.New(spec.Options{KeepPast: p.readsPast}),
		linearized:   make([]int, 0, len(p.order)+len(p.gaps)),
		earlyRevokes: map[int]bool{},
	}

	if p.hasRevisionless {
		rp.logIndices = make(map[int]uint64, len(appliedLog))
		for _, a := range appliedLog {
			// Op is negative if no client operation caused the entry.
			if a.Op >= 0 {
				rp.logIndices[a.Op] = a.Index
			}
		}
	}
	for i := range p.history {
		op := &p.history[i]
		if grant, ok := op.Request.(kv.LeaseGrantRequest); ok && op.Outcome == linearize.Unknown {
			rp.store.AddUnknownGrant(grant, op.Call)
		}
	}
	return rp
}

// useSearchFiller makes rp search for the write that created each revision that no response accounts for. watchEvents
// narrow the search.
func (rp *replayer) useSearchFiller(watchEvents []kv.Event) {
	if len(rp.gaps) > 0 {
		rp.store.SetJournaling(true)
		rp.filler = newSearchFiller(rp, watchEvents)
	}
}

// run replays the whole history and reports whether all responses match. The result is meaningless if the step budget
// is used up.
func (rp *replayer) run() bool {
	for at := 0; at < len(rp.order); {
		next := rp.advance(at)
		if rp.Exhausted {
			return false
		}
		if next < 0 {
			// A response did not match. Without a filler, no write was guessed, so there is nothing to revise.
			if rp.filler == nil {
				return false
			}
			next = rp.filler.backtrack(rp.failedKeys(at))
			if next < 0 {
				return false
			}
		}
		at = next
	}
	return true
}

// advance replays rp.order[pos] or, if the store is still behind that operation, creates one unacknowledged revision.
// It returns the index in rp.order at which to continue, or −1 on a mismatch.
func (rp *replayer) advance(pos int) int {
	s := rp.slots[pos]
	if rp.store.Revision() < s.revisionBefore() {
		if rp.filler == nil || !rp.filler.fill(pos) {
			rp.recordMismatch(pos, replayMismatch{op: rp.order[pos], gap: rp.store.Revision() + 1})
			return -1
		}
		return pos
	}

	// Compactions and lease requests sort among the reads of a revision, and there the order matters.
	if s.isRead() && rp.hasRevisionless {
		return rp.linearizeReadSlot(pos)
	}
	if !rp.linearizeOp(pos) {
		return -1
	}
	return pos + 1
}

// linearizeOp replays rp.order[pos] and reports whether its response matches. If so, it extends the linearization.
func (rp *replayer) linearizeOp(pos int) bool {
	i := rp.order[pos]
	op := &rp.history[i]
	if !rp.Spend() {
		return false
	}
	// A read needs the store at the revision of its response, and a write must not find it there yet.
	if rp.slots[pos].isRead() != (rp.store.Revision() == rp.slots[pos].revision()) {
		rp.recordMismatch(pos, replayMismatch{op: i})
		return false
	}

	// until is the latest time at which op can take effect. A write also precedes all later operations in rp.order,
	// whereas the reads of one revision may be in any order.
	until := op.Return
	if rp.firstReturn != nil && !rp.slots[pos].isRead() {
		until = rp.firstReturn[pos]
	}
	if !rp.replay(op, until) {
		rp.recordWrongResponse(pos)
		return false
	}
	rp.linearized = append(rp.linearized, i)
	return true
}

// replay executes op on the reference store and reports whether its response matches. deadline is the latest time at
// which op can take effect. Timed-out lease grants that were called after deadline can't precede op.
func (rp *replayer) replay(op *linearize.Operation, deadline int64) bool {
	rp.store.SetGrantDeadline(deadline)
	rp.err = nil
	if rp.hasRevisionless && spec.IsLeaseRequest(op.Request) {
		return rp.store.ApplyLease(op.Request, op.Response)
	}
	rp.err = rp.store.Apply(op.Request)
	return rp.err == nil && rp.store.Matches(op.Request, op.Response)
}

// recordMismatch records that the replay failed at rp.order[pos], unless an earlier attempt got at least as far.
func (rp *replayer) recordMismatch(pos int, s replayMismatch) {
	if rp.mismatch == nil || pos > rp.deepest {
		s.revision = rp.store.Revision()
		rp.deepest = pos
		rp.mismatch = new(s)
	}
}

// recordWrongResponse records that operation rp.order[pos] has a wrong response, along with the correct response.
func (rp *replayer) recordWrongResponse(pos int) {
	if rp.mismatch != nil && pos <= rp.deepest {
		// Keep the mismatch of the attempt that got furthest.
		return
	}

	op := &rp.history[rp.order[pos]]
	s := replayMismatch{op: rp.order[pos], err: rp.err}
	// The reference store only accepts or rejects a lease response, and does not compute one.
	if rp.err == nil && !spec.IsLeaseRequest(op.Request) {
		s.want = rp.store.Response(op.Request)
	}
	rp.recordMismatch(pos, s)
}

// failedKeys returns the keys on which the failure to replay rp.order[pos] depends. They direct backtracking.
func (rp *replayer) failedKeys(pos int) *keySet {
	if keys := rp.deadEndKeys; keys != nil {
		rp.deadEndKeys = nil
		return keys
	}

	if rp.hasRevisionless && rp.slots[pos].isRead() {
		// All reads and lease requests of this revision were replayed together, and any of them may have failed.
		return &keySet{all: true}
	}
	keys := &keySet{}
	keys.addRequest(rp.history[rp.order[pos]].Request)
	return keys
}
