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
// As long as SuspectedViolation is empty, kvcheck.Check and Check find no violation in the whole history either. Once
// it is not, those two must decide, and the Incremental is of no further use.
type Incremental struct {
	// Log returns the n-th applied entry, counting from 1. It is called only for reads and watches of revisions that
	// are no longer in memory.
	Log func(record int) linearize.AppliedEntry

	store   *spec.Store
	entries int
	// recent holds the latest entries, which the store's journal can undo. baseRevision is the revision before them.
	recent       []recentEntry
	baseRevision kv.Revision
	// oldStore is a second store for reads of old revisions. It has applied the first oldStoreEntries entries.
	oldStore        *spec.Store
	oldStoreEntries int

	inFlight []inFlightOp
	// unknownWrites holds the requests with an unknown outcome that may still take effect, by operation index.
	unknownWrites map[int]kv.Request
	// maxPosition and maxRevision are the highest position and revision of any linearizable response so far.
	maxPosition position
	maxRevision kv.Revision
	// serializableReads holds, for each process, its recent serializable reads in ascending order of revision.
	serializableReads map[Process][]serializableRead

	watchLog    replayedLog
	watches     map[int]*watchChecker
	watchResult result
	suspected   string
}

// recentEntry is a log entry with the journal mark before it and the revision after it.
type recentEntry struct {
	request  kv.Request
	mark     int
	revision kv.Revision
}

// position is a position in the linearization: 2k is log entry k, and 2k+1 is a read that follows it.
type position int

// inFlightOp is an operation that has been called but has not returned.
type inFlightOp struct {
	op   int
	call int64
	// minPosition and minRevision are the highest position and revision of the responses that preceded the call.
	minPosition position
	minRevision kv.Revision
	// entries holds the numbers of the log entries that the operation caused. There are several only if it was
	// retried.
	entries []int
	changed bool
}

type serializableRead struct {
	returned int64
	revision kv.Revision
}

// minRecentEntries is the minimum number of log entries that can be undone.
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

// SuspectedViolation describes the first inconsistency that was found, or returns "".
func (inc *Incremental) SuspectedViolation() string { return inc.suspected }

func (inc *Incremental) suspectf(message string, args ...any) {
	if inc.suspected == "" {
		inc.suspected = fmt.Sprintf(message, args...)
	}
}

// Call records that an operation begins. op is its index in the history.
func (inc *Incremental) Call(op int, call int64) {
	inc.inFlight = append(inc.inFlight, inFlightOp{
		op: op, call: call, minPosition: inc.maxPosition, minRevision: inc.maxRevision,
	})
}

// Apply records the next log entry, when the first member applies it.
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

// attributeEntry links a log entry to the operation that caused it. Only lease expiries have none.
func (inc *Incremental) attributeEntry(a *linearize.AppliedEntry, changed bool) {
	if a.Op < 0 {
		if _, ends := a.Request.(kv.LeaseRevokeRequest); changed && !ends {
			inc.suspectf("no client requested log entry %d", a.Index)
		}
		return
	}
	if i := inc.findInFlight(a.Op); i >= 0 {
		u := &inc.inFlight[i]
		if changed && u.changed {
			inc.suspectf("operation %d takes effect twice", a.Op)
		}
		u.entries, u.changed = append(u.entries, inc.entries), u.changed || changed
		return
	}
	if !changed {
		return
	}
	if r, ok := inc.unknownWrites[a.Op]; !ok || !spec.SameRequest(r, a.Request) {
		inc.suspectf("operation %d takes effect after it returned, at index %d", a.Op, a.Index)
	}
	delete(inc.unknownWrites, a.Op)
}

// findInFlight returns the position of an operation in inFlight, or −1.
func (inc *Incremental) findInFlight(op int) int {
	return slices.IndexFunc(inc.inFlight, func(u inFlightOp) bool { return u.op == op })
}

// dropOldEntries drops everything before the last minRecentEntries log entries.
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

// Return records how an operation ended and which process responded, and checks the response.
func (inc *Incremental) Return(op int, o *linearize.Operation, by Process) {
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
		fits = inc.matchesStaleRead(o) && inc.checkMonotonicRead(&u, o, by)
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

// droppedEntries returns the number of log entries that have been dropped from recent.
func (inc *Incremental) droppedEntries() int { return inc.entries - len(inc.recent) }

// entryHasRequest reports whether log entry k is still in memory and contains request r.
func (inc *Incremental) entryHasRequest(k int, r kv.Request) bool {
	i := k - 1 - inc.droppedEntries()
	return i >= 0 && spec.SameRequest(inc.recent[i].request, r)
}

// mayRefuse reports whether a refusal is justified. Only reads at explicit revisions are examined: the revision must
// be compacted, or newer than all responses before the call.
func (inc *Incremental) mayRefuse(u *inFlightOp, o *linearize.Operation) bool {
	get, ok := o.Request.(kv.RangeRequest)
	switch {
	case !ok || get.Revision <= 0:
		return true
	case errors.Is(o.Err, kv.ErrCompacted):
		return get.Revision < inc.store.Compacted()
	case errors.Is(o.Err, kv.ErrFutureRevision):
		return get.Serializable || u.minRevision < get.Revision
	}
	return true
}

// findPosition returns the first position at which an operation's response matches the store and follows all operations
// that returned before its call. It returns 0 if there is none.
func (inc *Incremental) findPosition(u *inFlightOp, o *linearize.Operation) position {
	for _, k := range u.entries {
		if at := position(2 * k); at > u.minPosition && inc.matchesAfterEntry(k-1, o) {
			return at
		}
	}
	if len(u.entries) > 0 {
		return 0
	}
	r := o.Response.At()
	k := max(inc.droppedEntries()+inc.entriesToReach(r), int(u.minPosition/2))
	for ; k <= inc.entries && inc.revisionAfter(k) == r; k++ {
		if inc.matchesAfterEntry(k, o) {
			return position(2*k + 1)
		}
		if !spec.IsLeaseRequest(o.Request) {
			break // of all changes without a revision, only those of leases are visible
		}
	}
	return 0
}

// entriesToReach returns how many of the recent entries it took to reach revision r.
func (inc *Incremental) entriesToReach(r kv.Revision) int {
	if r <= inc.baseRevision {
		return 0
	}
	n, _ := slices.BinarySearchFunc(inc.recent, r, func(x recentEntry, r kv.Revision) int {
		return int(x.revision - r)
	})
	return n + 1
}

// revisionAfter returns the revision after log entry k, which must be a recent entry or the last dropped one.
func (inc *Incremental) revisionAfter(k int) kv.Revision {
	if i := k - 1 - inc.droppedEntries(); i >= 0 {
		return inc.recent[i].revision
	}
	return inc.baseRevision
}

// matchesAfterEntry reports whether an operation's response matches the store after log entry k. It undoes the later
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

// matchesStore reports whether an operation's response matches store s, which has the past revisions from oldest on.
func (inc *Incremental) matchesStore(s *spec.Store, oldest kv.Revision, o *linearize.Operation) bool {
	mark := s.Mark()
	defer s.Undo(mark)
	s.SetOldestKept(oldest)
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

// matchesStaleRead reports whether a serializable read matches the store at the revision in its header.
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

// matchesForgottenRevision checks a read at an explicit revision that is no longer in memory.
func (inc *Incremental) matchesForgottenRevision(o *linearize.Operation) bool {
	get, ok := o.Request.(kv.RangeRequest)
	if !ok {
		return false
	}
	s := inc.storeAt(get.Revision)
	get.Revision = 0
	return s.MatchesRange(get, o.Response)
}

// storeAt rebuilds the store at an old revision from the log. The caller must not change it.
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

// checkMonotonicRead records a serializable read, and reports whether its revision is at least that of every such
// read that the same process had returned before the call.
func (inc *Incremental) checkMonotonicRead(u *inFlightOp, o *linearize.Operation, by Process) bool {
	reads := inc.serializableReads[by]
	n, _ := slices.BinarySearchFunc(reads, u.call, func(x serializableRead, call int64) int {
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
	inc.serializableReads[by] = reads
	return true
}
