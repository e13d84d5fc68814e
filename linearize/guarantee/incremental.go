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
func (l *Incremental) SuspectedViolation() string { return l.suspected }

func (l *Incremental) suspectf(message string, args ...any) {
	if l.suspected == "" {
		l.suspected = fmt.Sprintf(message, args...)
	}
}

// Call records that an operation begins. op is its index in the history.
func (l *Incremental) Call(op int, call int64) {
	l.inFlight = append(l.inFlight, inFlightOp{op: op, call: call, minPosition: l.maxPosition, minRevision: l.maxRevision})
}

// Apply records the next log entry, when the first member applies it.
func (l *Incremental) Apply(a *linearize.AppliedEntry) {
	mark, before := l.store.Mark(), l.store.Revision()
	err := l.store.ApplyLogged(a.Request)
	l.entries++
	l.recent = append(l.recent, recentEntry{a.Request, mark, l.store.Revision()})
	changed := l.store.Revision() != before
	if a.Changed != changed || changed && a.Revision != 0 && a.Revision != l.store.Revision() {
		l.suspectf("the record at index %d says that it made revision %d: by the specification it makes %s", a.Index, a.Revision, formatNewRevision(changed, l.store.Revision()))
	}
	if c, ok := a.Request.(kv.CompactRequest); ok && err == nil {
		l.watchLog.compactions = []appliedCompaction{{l.entries, c.Revision}}
	}
	if changed {
		l.retainEvents(mark)
	}
	l.attributeEntry(a, changed || err == nil && spec.IsLeaseRequest(a.Request))
	if len(l.recent) >= 2*minRecentEntries {
		l.dropOldEntries()
	}
}

// attributeEntry links a log entry to the operation that caused it. Only lease expiries have none.
func (l *Incremental) attributeEntry(a *linearize.AppliedEntry, changed bool) {
	if a.Op < 0 {
		if _, ends := a.Request.(kv.LeaseRevokeRequest); changed && !ends {
			l.suspectf("nobody asked for the record at index %d", a.Index)
		}
		return
	}
	if i := l.findInFlight(a.Op); i >= 0 {
		u := &l.inFlight[i]
		if changed && u.changed {
			l.suspectf("operation %d takes effect twice", a.Op)
		}
		u.entries, u.changed = append(u.entries, l.entries), u.changed || changed
		return
	}
	if !changed {
		return
	}
	if r, ok := l.unknownWrites[a.Op]; !ok || !spec.SameRequest(r, a.Request) {
		l.suspectf("operation %d takes effect after its end, at index %d", a.Op, a.Index)
	}
	delete(l.unknownWrites, a.Op)
}

// findInFlight returns the position of an operation in inFlight, or −1.
func (l *Incremental) findInFlight(op int) int {
	return slices.IndexFunc(l.inFlight, func(u inFlightOp) bool { return u.op == op })
}

// dropOldEntries drops everything before the last minRecentEntries log entries.
func (l *Incremental) dropOldEntries() {
	n := len(l.recent) - minRecentEntries
	l.baseRevision = l.recent[n-1].revision
	l.store.ForgetBefore(l.baseRevision)
	from := l.recent[n].mark
	l.store.TrimJournal(from)
	l.recent = slices.Delete(l.recent, 0, n)
	for i := range l.recent {
		l.recent[i].mark -= from
	}
	l.store.ForgetLeases()
}

// Return records how an operation ended and which process responded, and checks the response.
func (l *Incremental) Return(op int, o *linearize.Operation, by Process) {
	i := l.findInFlight(op)
	u := l.inFlight[i]
	l.inFlight = slices.Delete(l.inFlight, i, i+1)
	if err := o.Validate(); err != nil {
		l.suspectf("operation %d: %v", op, err)
		return
	}
	for _, k := range u.entries {
		if !l.entryHasRequest(k, o.Request) {
			l.suspectf("operation %d is another one in the log", op)
			return
		}
	}
	fits := true
	switch {
	case o.Outcome == linearize.Refused:
		fits = !u.changed && l.mayRefuse(&u, o)
	case o.Outcome == linearize.Unknown:
		if !u.changed && !kv.ReadOnly(o.Request) {
			l.unknownWrites[op] = o.Request
		}
	case spec.IsSerializable(o.Request):
		fits = l.matchesStaleRead(o) && l.checkMonotonicRead(&u, o, by)
	default:
		at := l.findPosition(&u, o)
		l.maxPosition, l.maxRevision = max(l.maxPosition, at), max(l.maxRevision, o.Response.At())
		fits = at > 0
	}
	if !fits {
		l.suspectf("operation %d, %s, can't be %v so", op, format.Shorten(o.Request.String()), o.Outcome)
	}
}

// droppedEntries returns the number of log entries that have been dropped from recent.
func (l *Incremental) droppedEntries() int { return l.entries - len(l.recent) }

// entryHasRequest reports whether log entry k is still in memory and contains request r.
func (l *Incremental) entryHasRequest(k int, r kv.Request) bool {
	i := k - 1 - l.droppedEntries()
	return i >= 0 && spec.SameRequest(l.recent[i].request, r)
}

// mayRefuse reports whether a refusal is justified. Only reads at explicit revisions are examined: the revision must
// be compacted, or newer than all responses before the call.
func (l *Incremental) mayRefuse(u *inFlightOp, o *linearize.Operation) bool {
	get, ok := o.Request.(kv.RangeRequest)
	switch {
	case !ok || get.Revision <= 0:
		return true
	case errors.Is(o.Err, kv.ErrCompacted):
		return get.Revision < l.store.Compacted()
	case errors.Is(o.Err, kv.ErrFutureRevision):
		return get.Serializable || u.minRevision < get.Revision
	}
	return true
}

// findPosition returns the first position at which an operation's response matches the store and follows all operations
// that returned before its call. It returns 0 if there is none.
func (l *Incremental) findPosition(u *inFlightOp, o *linearize.Operation) position {
	for _, k := range u.entries {
		if at := position(2 * k); at > u.minPosition && l.matchesAfterEntry(k-1, o) {
			return at
		}
	}
	if len(u.entries) > 0 {
		return 0
	}
	r := o.Response.At()
	k := max(l.droppedEntries()+l.entriesToReach(r), int(u.minPosition/2))
	for ; k <= l.entries && l.revisionAfter(k) == r; k++ {
		if l.matchesAfterEntry(k, o) {
			return position(2*k + 1)
		}
		if !spec.IsLeaseRequest(o.Request) {
			break // of all changes without a revision, only those of leases are visible
		}
	}
	return 0
}

// entriesToReach returns how many of the recent entries it took to reach revision r.
func (l *Incremental) entriesToReach(r kv.Revision) int {
	if r <= l.baseRevision {
		return 0
	}
	n, _ := slices.BinarySearchFunc(l.recent, r, func(x recentEntry, r kv.Revision) int { return int(x.revision - r) })
	return n + 1
}

// revisionAfter returns the revision after log entry k, which must be a recent entry or the last dropped one.
func (l *Incremental) revisionAfter(k int) kv.Revision {
	if i := k - 1 - l.droppedEntries(); i >= 0 {
		return l.recent[i].revision
	}
	return l.baseRevision
}

// matchesAfterEntry reports whether an operation's response matches the store after log entry k. It undoes the later entries
// for the comparison and then applies them again.
func (l *Incremental) matchesAfterEntry(k int, o *linearize.Operation) bool {
	n := k - l.droppedEntries()
	if n < 0 {
		return false
	}
	if n < len(l.recent) {
		l.store.Undo(l.recent[n].mark)
	}
	fits := l.matchesStore(l.store, l.baseRevision, o)
	for i := n; i < len(l.recent); i++ {
		l.store.ApplyLogged(l.recent[i].request) //nolint:errcheck // a replay has the same result as the first time
	}
	return fits
}

// matchesStore reports whether an operation's response matches store s, which has the past revisions from oldest on.
func (l *Incremental) matchesStore(s *spec.Store, oldest kv.Revision, o *linearize.Operation) bool {
	mark := s.Mark()
	defer s.Undo(mark)
	s.SetOldestKept(oldest)
	defer s.SetOldestKept(0) // log entries must apply even if they read old revisions
	if spec.IsLeaseRequest(o.Request) {
		return s.ApplyLease(o.Request, o.Response)
	}
	err := s.Apply(o.Request)
	if errors.Is(err, spec.ErrForgotten) {
		return l.matchesForgottenRevision(o)
	}
	return err == nil && s.Matches(o.Request, o.Response)
}

// matchesStaleRead reports whether a serializable read matches the store at the revision in its header.
func (l *Incremental) matchesStaleRead(o *linearize.Operation) bool {
	r := o.Response.At()
	switch {
	case r > l.store.Revision():
		return false
	case r >= l.baseRevision:
		return l.matchesAfterEntry(l.droppedEntries()+l.entriesToReach(r), o)
	}
	return l.matchesStore(l.storeAt(r), math.MaxInt64, o)
}

// matchesForgottenRevision checks a read at an explicit revision that is no longer in memory.
func (l *Incremental) matchesForgottenRevision(o *linearize.Operation) bool {
	get, ok := o.Request.(kv.RangeRequest)
	if !ok {
		return false
	}
	s := l.storeAt(get.Revision)
	get.Revision = 0
	return s.MatchesRange(get, o.Response)
}

// storeAt rebuilds the store at an old revision from the log. The caller must not change it.
func (l *Incremental) storeAt(r kv.Revision) *spec.Store {
	if l.oldStore == nil || l.oldStore.Revision() > r {
		l.oldStore, l.oldStoreEntries = spec.New(spec.Options{}), 0
	}
	for l.oldStore.Revision() < r {
		l.oldStoreEntries++
		l.oldStore.ApplyLogged(l.Log(l.oldStoreEntries).Request) //nolint:errcheck // a replay has the same result as the first time
	}
	return l.oldStore
}

// checkMonotonicRead records a serializable read, and reports whether its revision is at least that of every such read that the
// same process had returned before the call.
func (l *Incremental) checkMonotonicRead(u *inFlightOp, o *linearize.Operation, by Process) bool {
	reads := l.serializableReads[by]
	n, _ := slices.BinarySearchFunc(reads, u.call, func(x serializableRead, call int64) int { return int(x.returned - call) })
	r := o.Response.At()
	if n > 0 && reads[n-1].revision > r {
		return false
	}
	if k := len(reads); k == 0 || reads[k-1].revision < r {
		reads = append(reads, serializableRead{o.Return, r})
	}
	oldest := o.Return // earliest call of the operations under way
	for i := range l.inFlight {
		oldest = min(oldest, l.inFlight[i].call)
	}
	for len(reads) > 1 && reads[1].returned < oldest {
		reads = reads[1:]
	}
	l.serializableReads[by] = reads
	return true
}
