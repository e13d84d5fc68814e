package guarantee

import (
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Incremental checks linearizability and the guarantees while a run is in progress. Report calls, returns, applied log
// entries and watch batches to it in the order in which they happen. See "Incremental checking" in the package
// documentation.
//
// As long as SuspectedViolation returns "", kvcheck.Check and Check won't find a violation in the whole history either.
// Once it reports one, stop using the Incremental and let those two full checkers decide.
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
	// forgottenAt is the number of entries at which old versions of keys were last dropped.
	forgottenAt int
	// grants has the TTL of each lease that exists, or has ended within recent.
	grants leaseGrants
	// archive has the revisions before baseRevision, and staleArchives those that were compacted long ago, by member.
	archive       *archive
	staleArchives map[uint64]*archive
	// servedBy is the member whose response is being checked, or 0 while a log entry is applied.
	servedBy uint64

	// inFlight holds the operations in flight by their index. calls holds them in the order of their calls, and
	// also those that have returned before an earlier one.
	inFlight map[int]*inFlightOp
	calls    []*inFlightOp
	// unknownWrites holds a hash of each request with an unknown outcome that may still take effect, by its index.
	unknownWrites map[int]uint64
	// maxPosition is the latest linearization point of any operation that has returned.
	maxPosition position
	// maxRevision is the highest revision in any linearizable response so far.
	maxRevision kv.Revision
	// serializableReads holds the recent serializable reads of each member incarnation, sorted by revision.
	serializableReads map[Process][]serializableRead

	// replayed has the events of the entries in recent, and the latest compactions. Its result is the suspicion.
	replayed replayedLog
	watches  map[int]*watchChecker
}

// recentEntry is an applied log entry that can still be undone. It holds the request, the position in the store's undo
// journal before the request, and the revision after it.
type recentEntry struct {
	request  kv.Request
	mark     int
	revision kv.Revision
	// succeeded is set if the request was not refused.
	succeeded bool
}

// position is a linearization point: 2k is log entry k, and 2k+1 is a read between entries k and k+1.
type position int

// inFlightOp is an operation that has been called but has not returned.
type inFlightOp struct {
	call int64
	// entriesAtCall is the number of log entries that had been applied when the operation was called.
	entriesAtCall int
	// minPosition is a lower bound on this operation's linearization point: the latest point of any operation that
	// returned before this one was called.
	minPosition position
	// minRevision is the highest revision that a linearizable operation had returned when this one was called.
	minRevision kv.Revision
	// entries holds the log entries that the operation caused: several only if it was retried.
	entries  []causedEntry
	changed  bool
	returned bool
}

// causedEntry is a log entry that an operation in flight has caused.
type causedEntry struct {
	// number counts the entries from 1.
	number  int
	request kv.Request
	// expected is the response that the entry calls for, or nil if it failed.
	expected *spec.Expectation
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

// maxCompactions is how many compactions are kept. A member that has missed more may serve any revision unnoticed.
const maxCompactions = 1 << 14

// NewIncremental returns a checker for a run that starts with an empty store. Set Log before using it.
func NewIncremental() *Incremental {
	return &Incremental{
		store:             spec.New(spec.Options{KeepPast: true, Journal: true, ExplicitExpiries: true}),
		baseRevision:      1,
		grants:            leaseGrants{},
		archive:           newArchive(),
		staleArchives:     map[uint64]*archive{},
		inFlight:          map[int]*inFlightOp{},
		unknownWrites:     map[int]uint64{},
		serializableReads: map[Process][]serializableRead{},
		replayed:          replayedLog{firstRevision: 2},
		watches:           map[int]*watchChecker{},
	}
}

// SuspectedViolation describes the first inconsistency found in the run, or returns "" if there is none.
func (inc *Incremental) SuspectedViolation() string { return inc.replayed.result.Reason }

// suspectf records a suspected violation, unless one is recorded already.
func (inc *Incremental) suspectf(message string, args ...any) {
	inc.replayed.result.violatef(nil, 0, message, args...)
}

// Call records that the operation at opIndex in the history was called at callTime, a logical time.
func (inc *Incremental) Call(opIndex int, callTime int64) {
	call := &inFlightOp{
		call: callTime, entriesAtCall: inc.entries, minPosition: inc.maxPosition, minRevision: inc.maxRevision,
	}
	inc.inFlight[opIndex] = call
	inc.calls = append(inc.calls, call)
}

// Apply records a, the next committed log entry. Call it once per entry, when a member first applies it.
func (inc *Incremental) Apply(a *linearize.AppliedEntry) {
	mark := inc.store.Mark()
	// 0 means that no member's response is being checked.
	inc.servedBy = 0
	err := inc.store.ApplyLogged(a.Request)
	changed := inc.replayed.record(inc.entries, a, inc.store, mark, err)
	inc.replayed.compactions = lists.Last(inc.replayed.compactions, maxCompactions)

	inc.entries++
	inc.recent = append(inc.recent, recentEntry{a.Request, mark, inc.store.Revision(), err == nil})

	if grant, ok := a.Request.(kv.LeaseGrantRequest); ok && err == nil {
		inc.grants[grant.ID] = append(inc.grants[grant.ID], leaseGrant{entry: inc.entries, ttl: grant.TTL})
	}

	hadEffect := changed || (err == nil && spec.IsRevisionless(a.Request))
	inc.attributeEntry(a, err == nil, hadEffect)
	inc.dropOldEntries()
}

// attributeEntry links entry to the client operation that caused it. hadEffect says whether entry, which the store
// has just applied, changed keys or leases, or compacted. An effect without a pending or timed-out operation is a
// suspected violation, unless it is a lease expiry or an automatic compaction.
func (inc *Incremental) attributeEntry(entry *linearize.AppliedEntry, succeeded, hadEffect bool) {
	// A negative Op means that no client operation caused the entry.
	if entry.Op < 0 {
		switch entry.Request.(type) {
		case kv.LeaseRevokeRequest, kv.CompactRequest:
		default:
			if hadEffect {
				inc.suspectf("no client requested log entry %d", entry.Index)
			}
		}
		return
	}

	if call := inc.inFlight[entry.Op]; call != nil {
		if hadEffect && call.changed {
			inc.suspectf("operation %d takes effect twice", entry.Op)
		}
		caused := causedEntry{number: inc.entries, request: entry.Request}
		if succeeded {
			caused.expected = inc.store.Expect(entry.Request)
		}
		call.entries = append(call.entries, caused)
		call.changed = call.changed || hadEffect
		return
	}

	if !hadEffect {
		return
	}

	// The operation has returned. It may still take effect, once, if its outcome was unknown.
	if sent, ok := inc.unknownWrites[entry.Op]; !ok || !isLoggedAs(sent, entry.Request) {
		inc.suspectf("operation %d takes effect after it returned, at index %d", entry.Op, entry.Index)
	}
	delete(inc.unknownWrites, entry.Op)
}

// hashRequest returns a hash of all fields of r.
func hashRequest(r kv.Request) uint64 {
	var h mix.Hash
	h.Bytes(kv.AppendRequest(make([]byte, 0, 128), r))
	return h.Sum()
}

// isLoggedAs reports whether the request with the hash sent can appear in the log as logged. They differ only if a
// client has left the ID of a new lease to the member.
func isLoggedAs(sent uint64, logged kv.Request) bool {
	grant, grants := logged.(kv.LeaseGrantRequest)
	return sent == hashRequest(logged) || (grants && sent == hashRequest(kv.LeaseGrantRequest{TTL: grant.TTL}))
}

// dropOldEntries frees the undo records, key versions and events from before the window: the last minRecentEntries log
// entries, and those at which an operation in flight may take effect. It waits until that is half of them.
func (inc *Incremental) dropOldEntries() {
	keep := minRecentEntries
	if len(inc.calls) > 0 {
		keep = max(keep, inc.entries-inc.calls[0].entriesAtCall)
	}
	n := len(inc.recent) - keep
	if n < keep {
		return
	}

	inc.baseRevision = inc.recent[n-1].revision
	from := inc.recent[n].mark
	inc.store.TrimJournal(from)

	for _, e := range inc.recent[:n] {
		if revoke, ok := e.request.(kv.LeaseRevokeRequest); ok && e.succeeded {
			inc.grants.dropOldest(revoke.ID)
		}
	}
	inc.recent = slices.Delete(inc.recent, 0, n)
	// Marks are positions in the undo journal, whose beginning was just cut off.
	for i := range inc.recent {
		inc.recent[i].mark -= from
	}

	inc.store.SetArchive(inc.baseRevision, func(r kv.Revision) *spec.Store {
		return inc.archiveAt(r, inc.servedBy).store
	})
	if inc.entries-inc.forgottenAt >= inc.store.NumKeys()/8 { // forgetting visits all keys
		inc.forgottenAt = inc.entries
		inc.store.ForgetBefore(inc.baseRevision)
		inc.store.ForgetLeases()
	}
	inc.dropOldEvents()
}

// Return records the end of operation o, whose history index is op, and checks the response, which came from
// servedBy.
func (inc *Incremental) Return(op int, o *linearize.Operation, servedBy Process) {
	call := inc.inFlight[op]
	delete(inc.inFlight, op)
	defer func() { call.entries = nil }() // inc.calls may hold on to the record for long
	call.returned = true
	for len(inc.calls) > 0 && inc.calls[0].returned {
		inc.calls = inc.calls[1:]
	}

	if err := o.Validate(); err != nil {
		inc.suspectf("operation %d: %v", op, err)
		return
	}
	for _, e := range call.entries {
		if !isLoggedAs(hashRequest(o.Request), e.request) {
			inc.suspectf("operation %d has a different request in the log", op)
			return
		}
	}

	inc.servedBy = servedBy.Member
	fits := true
	switch {
	case o.Outcome == linearize.Refused:
		fits = !call.changed && inc.mayRefuse(call, o)
	case o.Outcome == linearize.Unknown:
		// A write that has not taken effect yet may still appear in the log later.
		if !call.changed && !isUnlogged(o.Request) {
			inc.unknownWrites[op] = hashRequest(o.Request)
		}
	case spec.IsSerializable(o.Request):
		fits = inc.matchesStaleRead(o) && inc.checkMonotonicRead(call, o, servedBy)
	default:
		// at is the operation's linearization point, or 0 if there is none.
		at := inc.findPosition(call, o)
		inc.maxPosition = max(inc.maxPosition, at)
		inc.maxRevision = max(inc.maxRevision, o.Response.At())
		fits = at > 0
	}

	if !fits {
		inc.suspectf("operation %d (%s) was %v in a way that contradicts the log: %s",
			op, format.Shorten(o.Request.String()), o.Outcome, format.Shorten(formatResult(o)))
	}
}

// formatResult returns the response or the error of o, which was completed or refused.
func formatResult(o *linearize.Operation) string {
	if o.Err != nil {
		return o.Err.Error()
	}
	return fmt.Sprintf("revision %d, %v", o.Response.At(), o.Response)
}

// isUnlogged reports whether r is served without a log entry.
func isUnlogged(r kv.Request) bool {
	_, renews := r.(kv.LeaseKeepAliveRequest)
	return renews || kv.ReadOnly(r)
}

// droppedEntries returns the number of applied log entries that are no longer kept in inc.recent.
func (inc *Incremental) droppedEntries() int { return inc.entries - len(inc.recent) }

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
	// Position 2k is log entry k, and 2k+1 lies between entries k and k+1.
	for _, e := range callRecord.entries {
		at := position(2 * e.number)
		fits := at > callRecord.minPosition && e.expected != nil && e.expected.Matches(o.Response)
		if fits && inc.grants.observe(e.number, o.Response) {
			return at
		}
	}
	if len(callRecord.entries) > 0 || !isUnlogged(o.Request) {
		return 0
	}

	// A read has no entry. It follows entry k, the first that its revision and real time allow.
	r := o.Response.At()
	k := max(inc.droppedEntries()+inc.entriesToReach(r), int(callRecord.minPosition/2))
	if k > inc.entries || inc.revisionAfter(k) != r {
		return 0
	}

	if spec.IsLeaseRequest(o.Request) {
		return inc.findLeasePosition(k, o)
	}
	compacted := inc.replayed.compactedBefore(func(c compaction) bool { return c.entry >= k })
	if inc.store.MatchesAt(r, compacted, o.Request, o.Response) {
		return position(2*k + 1)
	}
	return 0
}

// findLeasePosition returns the earliest point from log entry k on at which the response to o, which reads or renews
// leases, matches the store, or 0 if there is none. Leases can change within one revision, and have no past versions.
// So it undoes the later entries, and tries after each as it applies them again.
func (inc *Incremental) findLeasePosition(k int, o *linearize.Operation) (at position) {
	s := inc.store
	n := k - inc.droppedEntries()
	if n < len(inc.recent) {
		s.Undo(inc.recent[n].mark)
	}

	for ; ; n++ {
		mark := s.Mark()
		if at == 0 && s.Revision() == o.Response.At() {
			if s.ApplyLease(o.Request, o.Response) && inc.grants.observe(inc.droppedEntries()+n, o.Response) {
				// Position 2k+1 lies between log entries k and k+1.
				at = position(2*(inc.droppedEntries()+n) + 1)
			}
			s.Undo(mark)
		}

		// Continue even after a match, to bring the store back to its latest state.
		if n == len(inc.recent) {
			return at
		}
		s.ApplyLogged(inc.recent[n].request) //nolint:errcheck // a replay has the same result as the first time
	}
}

// entriesToReach returns how many of the retained log entries, inc.recent, must be applied for the store to reach
// revision r.
func (inc *Incremental) entriesToReach(r kv.Revision) int {
	if r <= inc.baseRevision {
		return 0
	}
	return 1 + sort.Search(len(inc.recent), func(i int) bool { return inc.recent[i].revision >= r })
}

// revisionAfter returns the store's revision after log entry k, which must be in inc.recent or directly precede it.
func (inc *Incremental) revisionAfter(k int) kv.Revision {
	// k counts from 1.
	if i := k - 1 - inc.droppedEntries(); i >= 0 {
		return inc.recent[i].revision
	}
	return inc.baseRevision
}

// matchesStaleRead reports whether the serializable read o matches the store at the revision in its response header.
func (inc *Incremental) matchesStaleRead(o *linearize.Operation) bool {
	r := o.Response.At()
	compacted := inc.replayed.compactedBefore(func(c compaction) bool { return c.storeRevision >= r })
	return r >= 1 && r <= inc.store.Revision() && inc.store.MatchesAt(r, compacted, o.Request, o.Response)
}

// checkMonotonicRead records the serializable read o, and reports whether its revision did not go backward. It
// compares o with the serializable reads that servedBy had completed before the call time in callRecord.
func (inc *Incremental) checkMonotonicRead(callRecord *inFlightOp, o *linearize.Operation, servedBy Process) bool {
	// reads ascends in both return time and revision, so only the last one before the call matters.
	reads := inc.serializableReads[servedBy]
	n := sort.Search(len(reads), func(i int) bool { return reads[i].returned >= callRecord.call })
	r := o.Response.At()
	if n > 0 && reads[n-1].revision > r {
		return false
	}

	if k := len(reads); k == 0 || reads[k-1].revision < r {
		reads = append(reads, serializableRead{o.Return, r})
	}

	// Of the reads that precede all operations in flight, only the last is still needed.
	oldest := o.Return // earliest call of the operations in flight
	if len(inc.calls) > 0 {
		oldest = inc.calls[0].call
	}
	for len(reads) > 1 && reads[1].returned < oldest {
		reads = reads[1:]
	}
	inc.serializableReads[servedBy] = reads
	return true
}
