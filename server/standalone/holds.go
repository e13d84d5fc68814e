package standalone

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// A hold keeps a revision readable for a loop that reads keys in pages, and changes them as it goes. The budget of the
// history is not enough for that: it shrinks while the loop deletes, and a loop may write each key several times.
//
// etcd's API has no cursors, so the node recognizes such a loop by its requests, and can't tell when it is abandoned.
// Therefore a hold is limited in time and in bytes.
type hold struct {
	revision kv.Revision
	expires  time.Time
	// budget is what the budget of the history was when the hold began.
	budget int64
	// extraBytes is how far the history from the held revision on may exceed the larger of that budget and the current
	// one. Beyond that, the hold ends.
	extraBytes int64
}

const (
	// longHold is how long a loop may work on one page. Kubernetes gives the readers of its pages five minutes too.
	longHold = 5 * time.Minute
	// shortHold replaces longHold after a read that may well be the reader's last.
	shortHold = 5 * time.Second
	// maxHolds limits the memory of the holds, and the time to visit them. Further loops have only the budget.
	maxHolds = 1024
	// maxHoldsForSingleReads is the size at which the table takes no more holds for reads that may not belong to a
	// loop. That leaves room for the loops.
	maxHoldsForSingleReads = 256
)

// holdTerms are the limits of a kind of hold.
type holdTerms struct {
	duration   time.Duration
	extraBytes int64
	// maxTableSize limits new holds of this kind: none is added while the table has that many holds of any kind.
	maxTableSize int
	// coversPast raises the budget of a new hold to the history since its revision. A loop that resumes after a
	// restart needs this, because its deletions have already shrunk the budget that it started with.
	coversPast bool
}

var (
	explicitTerms  = holdTerms{longHold, maxReaderBytes, maxHolds, true}
	pageTerms      = holdTerms{longHold, maxReaderBytes, maxHolds, false}
	firstPageTerms = holdTerms{shortHold, 0, maxHolds, false}
	// A single read with a limit looks like a last page, so a last page gets the lower table size. That does not hurt
	// a real loop: it has a hold from its earlier pages, and renewing that needs no room in the table.
	lastPageTerms   = holdTerms{shortHold, maxReaderBytes, maxHoldsForSingleReads, false}
	singleReadTerms = holdTerms{shortHold, 0, maxHoldsForSingleReads, false}
)

// holdTable has the holds of a node by the ID of their reader. Node.mu guards it.
type holdTable map[uint64]hold

// removeExpired removes the holds whose time is up.
func (t holdTable) removeExpired() {
	now := time.Now()
	maps.DeleteFunc(t, func(_ uint64, h hold) bool { return !now.Before(h.expires) })
}

// makeRoom reports whether the table has fewer holds than a limit, if necessary after removing those that have expired.
func (t holdTable) makeRoom(limit int) bool {
	if len(t) >= limit {
		t.removeExpired()
	}
	return len(t) < limit
}

// oldestFirst returns the readers, ordered by the revisions that they hold.
func (t holdTable) oldestFirst() []uint64 {
	return slices.SortedFunc(maps.Keys(t), func(a, b uint64) int { return cmp.Compare(t[a].revision, t[b].revision) })
}

// addHold begins or renews the hold of a reader. A renewed hold keeps its budget, and the older of the two revisions.
func (n *Node) addHold(reader uint64, revision kv.Revision, terms holdTerms) {
	n.locked(func() {
		now := time.Now()
		h := n.holds[reader]
		if isNew := !now.Before(h.expires); isNew { // the reader has no hold, or it has expired
			if !n.holds.makeRoom(terms.maxTableSize) {
				return
			}
			history := n.optionalHistory(n.oldestRetained(), 0)
			h = hold{revision: revision, budget: history.budget()}
			if terms.coversPast {
				h.budget = max(h.budget, history.bytesFrom(revision))
			}
		}

		h.revision = min(h.revision, revision)
		h.expires = now.Add(terms.duration)
		h.extraBytes = terms.extraBytes
		n.holds[reader] = h
	})
}

// holdForNextRead holds the revision of a read that has succeeded, if that read may be part of a loop.
func (n *Node) holdForNextRead(request kv.Request, response kv.Response) {
	r, isRange := request.(kv.RangeRequest)
	if !isRange || n.KeepsAllHistory() {
		return
	}

	page, _ := response.(kv.RangeResponse)
	switch {
	case page.More && r.Revision > 0:
		n.addHold(pageReader(&r), r.Revision, pageTerms)
	case page.More:
		// This is a first page, or just a look at the head of a queue, which must not cost much memory. Such reads are
		// frequent, so all those of one second share a hold.
		n.addHold(readerID(time.Now().Unix()), page.Revision, firstPageTerms)
	case r.Revision > 0 && r.Limit > 0 && r.End != "":
		// This is the last page, but some loops read on until they get an empty one.
		n.addHold(pageReader(&r), r.Revision, lastPageTerms)
	case r.Revision > 0:
		// A loop may also list the keys first, and then get each value at the revision of that list.
		n.addHold(readerID(r.Revision), r.Revision, singleReadTerms)
	}
}

var readerSeed = maphash.MakeSeed()

// readerID returns the ID of a reader, given what all of its requests have in common, such as their revision.
func readerID(common any) uint64 {
	return maphash.Comparable(readerSeed, common)
}

// pageReader returns an ID that is the same for all pages of a loop: they share their revision, and the end of the
// range towards which the loop moves.
func pageReader(r *kv.RangeRequest) uint64 {
	type loop struct {
		goal     string
		revision kv.Revision
	}
	if r.Order == kv.SortDescend {
		return readerID(loop{r.Key, r.Revision})
	}
	return readerID(loop{r.End, r.Revision})
}

// Hold keeps a revision readable for five minutes, within the limits of the node's Compaction. Revision 0 is the
// current one, and a compacted revision selects the oldest that remains. The caller chooses a random ID for its reader,
// whose next Hold renews this one.
func (n *Node) Hold(reader uint64, revision kv.Revision) {
	status := n.Status()
	n.addHold(reader, max(cmp.Or(revision, status.Revision), status.Compacted), explicitTerms)
}

// Release ends the hold of a reader, if it has one.
func (n *Node) Release(reader uint64) {
	n.locked(func() { delete(n.holds, reader) })
	n.compactor.isDue.Store(true)
}
