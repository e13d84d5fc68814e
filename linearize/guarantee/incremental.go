package guarantee

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Incremental checks linearizability and the guarantees while a run is in progress. Report calls, returns, applied log
// entries and watch batches to it in the order in which they happen. See "Incremental checking" in the package
// documentation.
//
// As long as SuspectedViolation returns "", kvcheck.Check and Check find no violation in the whole history either.
// After a suspicion, those two full checkers must decide, and the Incremental is of no further use.
type Incremental struct {
	// Log returns the n-th applied entry, counting from 1. It is called only for reads and watches of revisions that
	// are no longer in memory.
	Log func(n int) linearize.AppliedEntry

	store   *spec.Store
	entries int
	// recent holds the latest applied log entries. They can be undone to check a response against an earlier state.
	recent []recentEntry
	// baseRevision is the store's revision before the oldest log entry that can still be undone.
	baseRevision kv.Revision
	// oldStore is rebuilt from the log on demand, to check reads of revisions that were dropped from memory.
	oldStore *spec.Store
	// oldStoreEntries is the number of log entries that have been applied to oldStore.
	oldStoreEntries int

	inFlight []inFlightOp
	// unknownWrites holds the requests with an unknown outcome that may still take effect, by operation index.
	unknownWrites map[int]kv.Request
	// maxPosition is the latest linearization point of any operation that has returned.
	maxPosition position
	// maxRevision is the highest revision in any linearizable response so far.
	maxRevision kv.Revision
	// serializableReads holds the recent serializable reads of each member incarnation, sorted by revision.
	serializableReads map[Process][]serializableRead

	watchLog    replayedLog
	watches     map[int]*watchChecker
	watchResult result
	suspected   string
}

// recentEntry is an applied log entry that can still be undone. It holds the request, the position in the store's undo
// journal before the request, and the revision after it.
type recentEntry struct {
	request  kv.Request
	mark     int
	revision kv.Revision
}

// position is a linearization point: 2k is log entry k, and 2k+1 is a read between entries k and k+1.
type position int

// inFlightOp is an operation that has been called but has not returned.
type inFlightOp struct {
	op   int
	call int64
	// minPosition is a lower bound on this operation's linearization point: the latest point of any operation that
	// returned before this one was called.
	minPosition position
	// minRevision is the highest revision that a linearizable operation had returned when this one was called.
	minRevision kv.Revision
	// entries holds the 1-based numbers of the log entries that the operation caused: several only if it was retried.
	entries []int
	changed bool
}

// serializableRead holds the return time and header revision of a serializable read, to check that reads are
// monotonic.
type serializableRead struct {
	returned int64
	revision kv.Revision
}

// minRecentEntries is the minimum number of applied log entries that Incremental keeps, so that it can rewind the
// store to check a response against an earlier state.
const minRecentEntries = 1024

// NewIncremental returns a checker for a run that starts with an empty store. Set Log before using it.
func NewIncremental() *Incremental {
	return &Incremental{
		store:             spec.New(spec.Options{KeepPast: true, Journal: true}),
		baseRevision:      1,
		unknownWrites:     map[int]kv.Request{},
		serializableReads: map[Process][]serializableRead{},
		watchLog:          replayedLog{firstRevision: 2},
		watches:           map[int]*watchChecker{},
	}
}

// SuspectedViolation describes the first inconsistency found in the run, or returns "" if there is none.
func (inc *Incremental) SuspectedViolation() string { return inc.suspected }

// suspectf records a suspected violation, unless one is recorded already.
func (inc *Incremental) suspectf(message string, args ...any) {
	if inc.suspected == "" {
		inc.suspected = fmt.Sprintf(message, args...)
	}
}

// Call records that the operation at opIndex in the history was called at callTime, a logical time.
func (inc *Incremental) Call(opIndex int, callTime int64) {
	inc.inFlight = append(inc.inFlight, inFlightOp{
		op: opIndex, call: callTime, minPosition: inc.maxPosition, minRevision: inc.maxRevision,
	})
}

// Apply records a, the next committed log entry. Call it once per entry, when a member first applies it.
func (inc *Incremental) Apply(a *linearize.AppliedEntry) {
	mark, before := inc.store.Mark(), inc.store.Revision()
	err := inc.store.ApplyLogged(a.Request)
	inc.entries++
	inc.recent = append(inc.recent, recentEntry{a.Request, mark, inc.store.Revision()})
	changed := inc.store.Revision() != before
	if a.Changed != changed || changed && a.Revision != 0 && a.Revision != inc.store.Revision() {
		inc.suspectf("log entry %d claims to have created revision %d, but by the specification it creates %s",
			a.Index, a.Revision, formatNewRevision(changed, inc.store.Revision()))
	}
	if c, ok := a.Request.(kv.CompactRequest); ok && err == nil {
		inc.watchLog.compactions = []appliedCompaction{{inc.entries, c.Revision}}
	}
	if changed {
		inc.retainEvents(mark)
	}
	inc.attributeEntry(a, changed || err == nil && spec.IsLeaseRequest(a.Request))
	if len(inc.recent) >= 2*minRecentEntries {
		inc.dropOldEntries()
	}
}

// attributeEntry links entry to the client operation that caused it. hadEffect says whether entry changed keys or
// leases. An effect without a pending or timed-out operation is a suspected violation, unless it is a lease expiry.
func (inc *Incremental) attributeEntry(entry *linearize.AppliedEntry, hadEffect bool) {
	if entry.Op < 0 {
		if _, ends := entry.Request.(kv.LeaseRevokeRequest); hadEffect && !ends {
			inc.suspectf("no client requested log entry %d", entry.Index)
		}
		return
	}
	if i := inc.findInFlight(entry.Op); i >= 0 {
		u := &inc.inFlight[i]
		if hadEffect && u.changed {
			inc.suspectf("operation %d takes effect twice", entry.Op)
		}
		u.entries, u.changed = append(u.entries, inc.entries), u.changed || hadEffect
		return
	}
	if !hadEffect {
		return
	}
	if r, ok := inc.unknownWrites[entry.Op]; !ok || !spec.SameRequest(r, entry.Request) {
		inc.suspectf("operation %d takes effect after it returned, at index %d", entry.Op, entry.Index)
	}
	delete(inc.unknownWrites, entry.Op)
}

// findInFlight returns the index in inc.inFlight of the operation with history index op, or −1 if it is not in flight.
func (inc *Incremental) findInFlight(op int) int {
	return slices.IndexFunc(inc.inFlight, func(u inFlightOp) bool { return u.op == op })
}

// dropOldEntries frees the undo records and key versions from before the last minRecentEntries log entries.
func (inc *Incremental) dropOldEntries() {
	n := len(inc.recent) - minRecentEntries
	inc.baseRevision = inc.recent[n-1].revision
	inc.store.ForgetBefore(inc.baseRevision)
	from := inc.recent[n].mark
	inc.store.TrimJournal(from)
	inc.recent = slices.Delete(inc.recent, 0, n)
	for i := range inc.recent {
		inc.recent[i].mark -= from
	}
	inc.store.ForgetLeases()
}

// Return records the end of operation o, whose history index is op, and checks the response, which came from
// servedBy.
func (inc *Incremental) Return(op int, o *linearize.Operation, servedBy Process) {
	i := inc.findInFlight(op)
	u := inc.inFlight[i]
	inc.inFlight = slices.Delete(inc.inFlight, i, i+1)
	if err := o.Validate(); err != nil {
		inc.suspectf("operation %d: %v", op, err)
		return
	}
	for _, k := range u.entries {
		if !inc.entryHasRequest(k, o.Request) {
			inc.suspectf("operation %d has a different request in the log", op)
			return
		}
	}
	fits := true
	switch {
	case o.Outcome == linearize.Refused:
		fits = !u.changed && inc.mayRefuse(&u, o)
	case o.Outcome == linearize.Unknown:
		if !u.changed && !kv.ReadOnly(o.Request) {
			inc.unknownWrites[op] = o.Request
		}
	case spec.IsSerializable(o.Request):
		fits = inc.matchesStaleRead(o) && inc.checkMonotonicRead(&u, o, servedBy)
	default:
		at := inc.findPosition(&u, o)
		inc.maxPosition, inc.maxRevision = max(inc.maxPosition, at), max(inc.maxRevision, o.Response.At())
		fits = at > 0
	}
	if !fits {
		inc.suspectf("operation %d (%s) was %v in a way that contradicts the log",
			op, format.Shorten(o.Request.String()), o.Outcome)
	}
}

// droppedEntries returns the number of applied log entries that are no longer kept in inc.recent.
func (inc *Incremental) droppedEntries() int { return inc.entries - len(inc.recent) }

// entryHasRequest reports whether log entry k is still in memory and contains request r.
func (inc *Incremental) entryHasRequest(k int, r kv.Request) bool {
	i := k - 1 - inc.droppedEntries()
	return i >= 0 && spec.SameRequest(inc.recent[i].request, r)
}

// mayRefuse reports whether the store was entitled to fail o with its error. ErrCompacted requires that the requested
// revision is compacted. For a linearizable read, ErrFutureRevision requires that no response had reached the revision
// before the call, according to callRecord. Other errors are always accepted.
func (inc *Incremental) mayRefuse(callRecord *inFlightOp, o *linearize.Operation) bool {
	get, ok := o.Request.(kv.RangeRequest)
	switch {
	case !ok || get.Revision <= 0:
		return true
	case errors.Is(o.Err, kv.ErrCompacted):
		return get.Revision < inc.store.Compacted()
	case errors.Is(o.Err, kv.ErrFutureRevision):
		return get.Serializable || callRecord.minRevision < get.Revision
	}
	return true
}

// findPosition returns the earliest linearization point at which o's response matches the store, or 0 if there is
// none. The point must follow all operations that had returned when o was called, according to callRecord.
func (inc *Incremental) findPosition(callRecord *inFlightOp, o *linearize.Operation) position {
	for _, k := range callRecord.entries {
		if at := position(2 * k); at > callRecord.minPosition && inc.matchesAfterEntry(k-1, o) {
			return at
		}
	}
	if len(callRecord.entries) > 0 {
		return 0
	}
	r := o.Response.At()
	k := max(inc.droppedEntries()+inc.entriesToReach(r), int(callRecord.minPosition/2))
	for ; k <= inc.entries && inc.revisionAfter(k) == r; k++ {
		if inc.matchesAfterEntry(k, o) {
			return position(2*k + 1)
		}
		if !spec.IsLeaseRequest(o.Request) {
			break // only lease responses can differ within one revision
		}
	}
	return 0
}

// entriesToReach returns how many of the retained log entries, inc.recent, must be applied for the store to reach
// revision r.
func (inc *Incremental) entriesToReach(r kv.Revision) int {
	if r <= inc.baseRevision {
		return 0
	}
	n, _ := slices.BinarySearchFunc(inc.recent, r, func(x recentEntry, r kv.Revision) int {
		return int(x.revision - r)
	})
	return n + 1
}

// revisionAfter returns the store's revision after log entry k, which must be in inc.recent or directly precede it.
func (inc *Incremental) revisionAfter(k int) kv.Revision {
	if i := k - 1 - inc.droppedEntries(); i >= 0 {
		return inc.recent[i].revision
	}
	return inc.baseRevision
}

// matchesAfterEntry reports whether o's response matches the store after log entry k. It undoes the later
// entries for the comparison and then applies them again.
func (inc *Incremental) matchesAfterEntry(k int, o *linearize.Operation) bool {
	n := k - inc.droppedEntries()
	if n < 0 {
		return false
	}
	if n < len(inc.recent) {
		inc.store.Undo(inc.recent[n].mark)
	}
	fits := inc.matchesStore(inc.store, inc.baseRevision, o)
	for i := n; i < len(inc.recent); i++ {
		inc.store.ApplyLogged(inc.recent[i].request) //nolint:errcheck // a replay has the same result as the first time
	}
	return fits
}

// matchesStore reports whether o's response is correct for s, which it leaves unchanged. s has no data below
// oldestRevision, so older reads are checked against a store rebuilt from the log.
func (inc *Incremental) matchesStore(s *spec.Store, oldestRevision kv.Revision, o *linearize.Operation) bool {
	mark := s.Mark()
	defer s.Undo(mark)
	s.SetOldestKept(oldestRevision)
	defer s.SetOldestKept(0) // log entries must apply even if they read old revisions
	if spec.IsLeaseRequest(o.Request) {
		return s.ApplyLease(o.Request, o.Response)
	}
	err := s.Apply(o.Request)
	if errors.Is(err, spec.ErrForgotten) {
		return inc.matchesForgottenRevision(o)
	}
	return err == nil && s.Matches(o.Request, o.Response)
}

// matchesStaleRead reports whether the serializable read o matches the store at the revision in its response header.
func (inc *Incremental) matchesStaleRead(o *linearize.Operation) bool {
	r := o.Response.At()
	switch {
	case r > inc.store.Revision():
		return false
	case r >= inc.baseRevision:
		return inc.matchesAfterEntry(inc.droppedEntries()+inc.entriesToReach(r), o)
	}
	return inc.matchesStore(inc.storeAt(r), math.MaxInt64, o)
}

// matchesForgottenRevision reports whether o, a read at an explicit revision that is no longer in memory, has the
// correct response. It rebuilds that revision from the log.
func (inc *Incremental) matchesForgottenRevision(o *linearize.Operation) bool {
	get, ok := o.Request.(kv.RangeRequest)
	if !ok {
		return false
	}
	s := inc.storeAt(get.Revision)
	get.Revision = 0
	return s.MatchesRange(get, o.Response)
}

// storeAt returns the store as of revision r, rebuilt from the log. The caller must not change it.
func (inc *Incremental) storeAt(r kv.Revision) *spec.Store {
	if inc.oldStore == nil || inc.oldStore.Revision() > r {
		inc.oldStore, inc.oldStoreEntries = spec.New(spec.Options{}), 0
	}
	for inc.oldStore.Revision() < r {
		inc.oldStoreEntries++
		entry := inc.Log(inc.oldStoreEntries)
		inc.oldStore.ApplyLogged(entry.Request) //nolint:errcheck // a replay has the same result as the first time
	}
	return inc.oldStore
}

// checkMonotonicRead records the serializable read o, and reports whether its revision did not go backward. It
// compares o with the serializable reads that servedBy had completed before the call time in callRecord.
func (inc *Incremental) checkMonotonicRead(callRecord *inFlightOp, o *linearize.Operation, servedBy Process) bool {
	reads := inc.serializableReads[servedBy]
	n, _ := slices.BinarySearchFunc(reads, callRecord.call, func(x serializableRead, call int64) int {
		return int(x.returned - call)
	})
	r := o.Response.At()
	if n > 0 && reads[n-1].revision > r {
		return false
	}
	if k := len(reads); k == 0 || reads[k-1].revision < r {
		reads = append(reads, serializableRead{o.Return, r})
	}
	oldest := o.Return // earliest call of the operations in flight
	for i := range inc.inFlight {
		oldest = min(oldest, inc.inFlight[i].call)
	}
	for len(reads) > 1 && reads[1].returned < oldest {
		reads = reads[1:]
	}
	inc.serializableReads[servedBy] = reads
	return true
}
