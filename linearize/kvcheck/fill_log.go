package kvcheck

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// logFiller fills gaps from the applied log. It never backtracks.
type logFiller struct {
	*replayer
	applied []linearize.AppliedEntry
	// entryOfGap holds, for each gap, the position in applied of the entry that created that revision.
	entryOfGap []int32
	nextGap    int
	// used are the operations that have filled a gap.
	used map[int]bool
}

// newLogFiller returns nil if the log doesn't cover every gap.
func newLogFiller(rp *replayer, applied []linearize.AppliedEntry) *logFiller {
	f := &logFiller{replayer: rp, applied: applied, entryOfGap: make([]int32, 0, len(rp.gaps)), used: map[int]bool{}}
	revision := kv.Revision(1)
	for k := range applied {
		a := &applied[k]
		if !a.Changed {
			continue
		}
		revision++
		if a.Revision != 0 {
			revision = a.Revision
		}
		if n := len(f.entryOfGap); n < len(rp.gaps) && rp.gaps[n] == revision && (a.Op < 0 || a.Op < len(rp.history)) {
			f.entryOfGap = append(f.entryOfGap, int32(k))
		}
	}
	if len(f.entryOfGap) < len(rp.gaps) {
		return nil
	}
	return f
}

func (f *logFiller) fill(at int) bool {
	if f.nextGap >= len(f.gaps) || f.gaps[f.nextGap] != f.store.Revision()+1 {
		return false
	}
	a := f.applied[f.entryOfGap[f.nextGap]]
	if a.Op < 0 && !spec.IsLeaseRequest(a.Request) { // only an expiry needs no operation
		if a.Op = f.findWriter(a.Request); a.Op < 0 {
			return false
		}
	}
	f.nextGap++
	before := f.store.Revision()
	f.store.SetGrantDeadline(f.firstReturn[at])
	ok := false
	switch {
	case !f.Spend():
		return false
	case a.Op >= 0 && !f.mayFill(a, at):
		return false
	case spec.IsLeaseRequest(a.Request):
		revoke, _ := a.Request.(kv.LeaseRevokeRequest)
		ok = f.store.Expire(revoke.ID)
	default:
		ok = f.store.Apply(a.Request) == nil
	}
	if !ok || f.store.Revision() != before+1 {
		return false
	}
	if a.Op >= 0 {
		f.used[a.Op] = true
		f.placed = append(f.placed, int32(a.Op))
		if f.history[a.Op].Outcome == linearize.Answered {
			f.earlyRevokes[int32(a.Op)] = true // a revoke
		}
	}
	return true
}

// findWriter returns the first unused operation with that request and no response, or −1.
func (f *logFiller) findWriter(r kv.Request) int {
	for _, i := range f.unknownWrites {
		if !f.used[int(i)] && spec.SameRequest(r, f.history[i].Request) {
			return int(i)
		}
	}
	return -1
}

// mayFill reports whether the history allows the operation of a log entry to create the next revision. The log is
// only a hint: a faulty store may have applied a request twice, or one that it refused.
func (f *logFiller) mayFill(a linearize.AppliedEntry, at int) bool {
	op := &f.history[a.Op]
	if f.used[a.Op] || op.Call > f.firstReturn[at] || !spec.SameRequest(a.Request, op.Request) {
		return false
	}
	_, revoked := op.Response.(kv.LeaseRevokeResponse) // which does not say whether it created a revision
	return op.Outcome == linearize.Unknown || revoked && op.Response.At() == f.store.Revision()+1
}

func (f *logFiller) backtrack(*keySet) int { return -1 }

func (f *logFiller) takeConflictKeys() *keySet { return nil }
