package linearize

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// Live checks linearizability and the guarantees while a run is in progress. Report calls, returns, applied log
// entries and watch batches to it in the order in which they happen. See "Incremental checking" in the package
// documentation.
//
// As long as SuspectedViolation is empty, kvcheck.Check and Check find no violation in the whole history either. Once
// it is not, those two must decide, and the Incremental is of no further use.
type Live struct {
	// Log returns the n-th applied entry, counting from 1. It is called only for reads and watches of revisions that
	// are no longer in memory.
	Log func(record int) Applied

	store   *store
	records int
	// recent holds the latest entries, which the store's journal can undo. baseRevision is the revision before them.
	recent []record
	base   kv.Revision
	// old is a second store for reads of old revisions. It has applied the first oldStoreEntries entries.
	old        *store
	oldRecords int

	asked []asked
	// lost holds the requests with an unknown outcome that may still take effect, by operation index.
	lost map[int]kv.Request
	// latest and maxRevision are the highest position and revision of any linearizable response so far.
	latest place
	newest kv.Revision
	// lives holds, for each process, its recent serializable reads in ascending order of revision.
	lives map[Served][]staleAnswer

	watched timeline
	watches map[int]*watchCheck
	broken  Property
	doubt   string
}

// record is a log entry with the journal mark before it and the revision after it.
type record struct {
	request  kv.Request
	mark     int
	revision kv.Revision
}

// place is a position in the linearization: 2k is log entry k, and 2k+1 is a read that follows it.
type place int

// asked is an operation that has been called but has not returned.
type asked struct {
	op   int
	call int64
	// floor and minRevision are the highest position and revision of the responses that preceded the call.
	floor  place
	newest kv.Revision
	// records holds the numbers of the log entries that the operation caused. There are several only if it was
	// retried.
	records []int
	changed bool
}

type staleAnswer struct {
	returned int64
	revision kv.Revision
}

// recentRecords is the minimum number of log entries that can be undone.
const recentRecords = 1024

// NewLive returns a checker for a run that starts with an empty store. Set Log before using it.
func NewLive() *Live {
	l := &Live{store: newStore(), base: 1, lost: map[int]kv.Request{}, lives: map[Served][]staleAnswer{}, watches: map[int]*watchCheck{}}
	l.store.journaling, l.store.keepPast, l.store.until = true, true, math.MaxInt64
	l.watched.first = 2
	return l
}

// Doubt describes the first inconsistency that was found, or returns "".
func (l *Live) Doubt() string { return l.doubt }

func (l *Live) doubts(format string, args ...any) {
	if l.doubt == "" {
		l.doubt = fmt.Sprintf(format, args...)
	}
}

// Call records that an operation begins. op is its index in the history.
func (l *Live) Call(op int, call int64) {
	l.asked = append(l.asked, asked{op: op, call: call, floor: l.latest, newest: l.newest})
}

// Apply records the next log entry, when the first member applies it.
func (l *Live) Apply(a *Applied) {
	mark, before := l.store.mark(), l.store.revision
	err := carryOut(l.store, a.Request)
	l.records++
	l.recent = append(l.recent, record{a.Request, mark, l.store.revision})
	changed := l.store.revision != before
	if a.Changed != changed || changed && a.Revision != 0 && a.Revision != l.store.revision {
		l.doubts("the record at index %d says that it made revision %d: by the specification it makes %s", a.Index, a.Revision, madeWords(changed, l.store.revision))
	}
	if c, ok := a.Request.(kv.CompactRequest); ok && err == nil {
		l.watched.compactions = []appliedCompaction{{l.records, c.Revision}}
	}
	if changed {
		l.publish(mark)
	}
	l.attribute(a, changed || err == nil && isLeaseRequest(a.Request))
	if len(l.recent) >= 2*recentRecords {
		l.forget()
	}
}

// attribute links a log entry to the operation that caused it. Only lease expiries have none.
func (l *Live) attribute(a *Applied, changed bool) {
	if a.Op < 0 {
		if _, ends := a.Request.(kv.LeaseRevokeRequest); changed && !ends {
			l.doubts("nobody asked for the record at index %d", a.Index)
		}
		return
	}
	if i := l.find(a.Op); i >= 0 {
		u := &l.asked[i]
		if changed && u.changed {
			l.doubts("operation %d takes effect twice", a.Op)
		}
		u.records, u.changed = append(u.records, l.records), u.changed || changed
		return
	}
	if !changed {
		return
	}
	if r, ok := l.lost[a.Op]; !ok || !sameRequest(r, a.Request) {
		l.doubts("operation %d takes effect after its end, at index %d", a.Op, a.Index)
	}
	delete(l.lost, a.Op)
}

// find returns the position of an operation in inFlight, or −1.
func (l *Live) find(op int) int {
	return slices.IndexFunc(l.asked, func(u asked) bool { return u.op == op })
}

// forget drops everything before the last minRecentEntries log entries.
func (l *Live) forget() {
	n := len(l.recent) - recentRecords
	l.base = l.recent[n-1].revision
	l.store.forgetBefore(l.base)
	from := l.recent[n].mark
	l.store.journal = slices.Delete(l.store.journal, 0, from)
	l.recent = slices.Delete(l.recent, 0, n)
	for i := range l.recent {
		l.recent[i].mark -= from
	}
	l.store.forgetLeases()
}

// Return records how an operation ended and which process responded, and checks the response.
func (l *Live) Return(op int, o *Operation, by Served) {
	i := l.find(op)
	u := l.asked[i]
	l.asked = slices.Delete(l.asked, i, i+1)
	if err := o.validate(false); err != nil {
		l.doubts("operation %d: %v", op, err)
		return
	}
	for _, k := range u.records {
		if !l.isOf(k, o.Request) {
			l.doubts("operation %d is another one in the log", op)
			return
		}
	}
	fits := true
	switch {
	case o.Outcome == Refused:
		fits = !u.changed && l.mayRefuse(&u, o)
	case o.Outcome == Unknown:
		if !u.changed && !kv.ReadOnly(o.Request) {
			l.lost[op] = o.Request
		}
	case serializable(o.Request):
		fits = l.fitsPast(o) && l.goesOn(&u, o, by)
	default:
		at := l.placeOf(&u, o)
		l.latest, l.newest = max(l.latest, at), max(l.newest, o.Response.At())
		fits = at > 0
	}
	if !fits {
		l.doubts("operation %d, %s, can't be %v so", op, shorten(o.Request.String()), o.Outcome)
	}
}

// gone returns the number of log entries that have been dropped from recent.
func (l *Live) gone() int { return l.records - len(l.recent) }

// isOf reports whether log entry k is still in memory and contains request r.
func (l *Live) isOf(k int, r kv.Request) bool {
	i := k - 1 - l.gone()
	return i >= 0 && sameRequest(l.recent[i].request, r)
}

// mayRefuse reports whether a refusal is justified. Only reads at explicit revisions are examined: the revision must
// be compacted, or newer than all responses before the call.
func (l *Live) mayRefuse(u *asked, o *Operation) bool {
	get, ok := o.Request.(kv.RangeRequest)
	switch {
	case !ok || get.Revision <= 0:
		return true
	case errors.Is(o.Err, kv.ErrCompacted):
		return get.Revision < l.store.compacted
	case errors.Is(o.Err, kv.ErrFutureRevision):
		return get.Serializable || u.newest < get.Revision
	}
	return true
}

// placeOf returns the first position at which an operation's response matches the store and follows all operations
// that returned before its call. It returns 0 if there is none.
func (l *Live) placeOf(u *asked, o *Operation) place {
	for _, k := range u.records {
		if at := place(2 * k); at > u.floor && l.fitsAfter(k-1, o) {
			return at
		}
	}
	if len(u.records) > 0 {
		return 0
	}
	r := o.Response.At()
	k := max(l.gone()+l.reached(r), int(u.floor/2))
	for ; k <= l.records && l.revisionAfter(k) == r; k++ {
		if l.fitsAfter(k, o) {
			return place(2*k + 1)
		}
		if !isLeaseRequest(o.Request) {
			break // of all changes without a revision, only those of leases are visible
		}
	}
	return 0
}

// reached returns how many of the recent entries it took to reach revision r.
func (l *Live) reached(r kv.Revision) int {
	if r <= l.base {
		return 0
	}
	n, _ := slices.BinarySearchFunc(l.recent, r, func(x record, r kv.Revision) int { return int(x.revision - r) })
	return n + 1
}

// revisionAfter returns the revision after log entry k, which must be a recent entry or the last dropped one.
func (l *Live) revisionAfter(k int) kv.Revision {
	if i := k - 1 - l.gone(); i >= 0 {
		return l.recent[i].revision
	}
	return l.base
}

// fitsAfter reports whether an operation's response matches the store after log entry k. It undoes the later entries
// for the comparison and then applies them again.
func (l *Live) fitsAfter(k int, o *Operation) bool {
	n := k - l.gone()
	if n < 0 {
		return false
	}
	if n < len(l.recent) {
		l.store.undo(l.recent[n].mark)
	}
	fits := l.fits(l.store, l.base, o)
	for i := n; i < len(l.recent); i++ {
		carryOut(l.store, l.recent[i].request) //nolint:errcheck // a replay has the same result as the first time
	}
	return fits
}

// fits reports whether an operation's response matches store s, which has the past revisions from oldest on.
func (l *Live) fits(s *store, back kv.Revision, o *Operation) bool {
	mark := s.mark()
	defer s.undo(mark)
	s.forgotten = back
	defer func() { s.forgotten = 0 }() // replaying the log needs no limit, because nobody reads its answers
	if isLeaseRequest(o.Request) {
		return s.leaseStep(o.Request, o.Response)
	}
	err := s.apply(o.Request)
	if errors.Is(err, errForgotten) {
		return l.fitsLongAgo(o)
	}
	return err == nil && s.out.matches(o.Request, o.Response, comparison{})
}

// fitsPast reports whether a serializable read matches the store at the revision in its header.
func (l *Live) fitsPast(o *Operation) bool {
	r := o.Response.At()
	switch {
	case r > l.store.revision:
		return false
	case r >= l.base:
		return l.fitsAfter(l.gone()+l.reached(r), o)
	}
	return l.fits(l.at(r), math.MaxInt64, o)
}

// fitsLongAgo checks a read at an explicit revision that is no longer in memory.
func (l *Live) fitsLongAgo(o *Operation) bool {
	get, ok := o.Request.(kv.RangeRequest)
	if !ok {
		return false
	}
	s := l.at(get.Revision)
	get.Revision = 0
	err := s.apply(get)
	s.out.revision = o.Response.At()
	return err == nil && s.out.matches(get, o.Response, comparison{})
}

// at rebuilds the store at an old revision from the log. The caller must not change it.
func (l *Live) at(r kv.Revision) *store {
	if l.old == nil || l.old.revision > r {
		l.old, l.oldRecords = newStore(), 0
	}
	for l.old.revision < r {
		l.oldRecords++
		carryOut(l.old, l.Log(l.oldRecords).Request) //nolint:errcheck // a replay has the same result as the first time
	}
	return l.old
}

// goesOn records a serializable read, and reports whether its revision is at least that of every such read that the
// same process had returned before the call.
func (l *Live) goesOn(u *asked, o *Operation, by Served) bool {
	reads := l.lives[by]
	n, _ := slices.BinarySearchFunc(reads, u.call, func(x staleAnswer, call int64) int { return int(x.returned - call) })
	r := o.Response.At()
	if n > 0 && reads[n-1].revision > r {
		return false
	}
	if k := len(reads); k == 0 || reads[k-1].revision < r {
		reads = append(reads, staleAnswer{o.Return, r})
	}
	oldest := o.Return // earliest call of the operations under way
	for i := range l.asked {
		oldest = min(oldest, l.asked[i].call)
	}
	for len(reads) > 1 && reads[1].returned < oldest {
		reads = reads[1:]
	}
	l.lives[by] = reads
	return true
}
