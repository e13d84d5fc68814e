package kvcheck

import (
	"cmp"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// logFiller looks up the write that created each unacknowledged revision in the applied log. It never backtracks.
type logFiller struct {
	*replayer
	// entries holds the log entries that created the unacknowledged revisions in replayPlan.gaps.
	entries []linearize.AppliedEntry
	nextGap int
	// used holds the history indices of the operations that were already assigned a revision.
	used map[int]bool
}

// useLogFiller makes rp look up in appliedLog which write created each revision that no response accounts for. It
// returns false if the log lacks one of these revisions.
func (rp *replayer) useLogFiller(appliedLog []linearize.AppliedEntry) bool {
	var entries []linearize.AppliedEntry
	revision := kv.Revision(1)
	for _, a := range appliedLog {
		if !a.Changed {
			continue
		}

		// Count the revisions, because an entry's Revision is 0 if it was not recorded.
		revision = cmp.Or(a.Revision, revision+1)
		if n := len(entries); n < len(rp.gaps) && rp.gaps[n] == revision && a.Op < len(rp.history) {
			entries = append(entries, a)
		}
	}

	rp.filler = &logFiller{replayer: rp, entries: entries, used: map[int]bool{}}
	return len(entries) == len(rp.gaps)
}

// fill implements gapFiller. It creates the store's next revision, which no client saw acknowledged, from the applied
// log, and reports whether it could. pos is the index in f.order of the next operation to replay.
func (f *logFiller) fill(pos int) bool {
	if f.nextGap >= len(f.gaps) || f.gaps[f.nextGap] != f.store.Revision()+1 {
		return false
	}

	entry := f.entries[f.nextGap]
	// A negative Op means that the log names no operation.
	if entry.Op < 0 && !spec.IsLeaseRequest(entry.Request) { // only a lease expiry has no client operation
		if entry.Op = f.findWriter(entry.Request); entry.Op < 0 {
			return false
		}
	}
	f.nextGap++

	before := f.store.Revision()
	f.store.SetGrantDeadline(f.firstReturn[pos])
	ok := false
	switch {
	case !f.Spend():
		return false
	case entry.Op >= 0 && !f.mayFill(entry, pos):
		return false
	case spec.IsLeaseRequest(entry.Request):
		// A revoke is the only lease request that can create a revision.
		revoke, _ := entry.Request.(kv.LeaseRevokeRequest)
		ok = f.store.Expire(revoke.ID)
	default:
		ok = f.store.Apply(entry.Request) == nil
	}
	if !ok || f.store.Revision() != before+1 {
		return false
	}

	if entry.Op >= 0 {
		f.used[entry.Op] = true
		f.linearized = append(f.linearized, entry.Op)
		if f.history[entry.Op].Outcome == linearize.Completed {
			f.earlyRevokes[entry.Op] = true // mayFill allows a response only for a lease revoke
		}
	}
	return true
}

// findWriter returns the history index of the first timed-out operation with request r that has not been linearized
// yet, or −1 if there is none.
func (f *logFiller) findWriter(r kv.Request) int {
	for _, i := range f.unknownWrites {
		if !f.used[i] && spec.SameRequest(r, f.history[i].Request) {
			return i
		}
	}
	return -1
}

// mayFill reports whether the client history allows the operation in a log entry to create the store's next revision.
// pos is the position, in replay order, of the operation that it would precede. The log is only a hint: a faulty store
// may have applied a request twice, or one that it refused.
func (f *logFiller) mayFill(entry linearize.AppliedEntry, pos int) bool {
	op := &f.history[entry.Op]
	if f.used[entry.Op] || op.Call > f.firstReturn[pos] || !spec.SameRequest(entry.Request, op.Request) {
		return false
	}
	_, revoked := op.Response.(kv.LeaseRevokeResponse) // a revoke may or may not create a revision
	revokedNow := revoked && op.Response.At() == f.store.Revision()+1
	return op.Outcome == linearize.Unknown || revokedNow
}

// backtrack implements gapFiller. It always returns −1, because the log leaves no alternatives to try.
func (f *logFiller) backtrack(*keySet) int { return -1 }
