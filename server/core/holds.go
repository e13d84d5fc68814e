package core

import (
	"cmp"
	"hash/crc32"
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
	expires  time.Duration
	// number orders the holds of one revision by their start.
	number int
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

// reader identifies a loop by what all of its requests have in common.
type reader struct {
	// id is that of Core.Hold.
	id uint64
	// The pages of a loop share their revision, and the hash of the end of the range toward which the loop moves.
	revision kv.Revision
	goal     uint32
	// second is when a first page was read.
	second int64
}

// holdTable has the holds of a node.
type holdTable map[reader]hold

// removeExpired removes the holds whose time is up.
func (t holdTable) removeExpired(now time.Duration) {
	maps.DeleteFunc(t, func(_ reader, h hold) bool { return h.expires <= now })
}

// makeRoom reports whether the table has fewer holds than a limit, if necessary after removing those that have expired.
func (t holdTable) makeRoom(limit int, now time.Duration) bool {
	if len(t) >= limit {
		t.removeExpired(now)
	}
	return len(t) < limit
}

// oldestFirst returns the readers, ordered by the revisions that they hold.
func (t holdTable) oldestFirst() []reader {
	return slices.SortedFunc(maps.Keys(t), func(a, b reader) int {
		return cmp.Or(cmp.Compare(t[a].revision, t[b].revision), cmp.Compare(t[a].number, t[b].number))
	})
}

// addHold begins or renews the hold of a reader. A renewed hold keeps its budget, and the older of the two revisions.
func (c *Core) addHold(r reader, revision kv.Revision, terms holdTerms) {
	h := c.holds[r]
	if isNew := h.expires <= c.clock.now; isNew { // the reader has no hold, or it has expired
		if !c.holds.makeRoom(terms.maxTableSize, c.clock.now) {
			return
		}
		history := c.optionalHistory(c.oldestRetained(), 0)
		c.numHolds++
		h = hold{revision: revision, number: c.numHolds, budget: history.budget()}
		if terms.coversPast {
			h.budget = max(h.budget, history.bytesFrom(revision))
		}
	}

	h.revision = min(h.revision, revision)
	h.expires = c.clock.now + terms.duration
	h.extraBytes = terms.extraBytes
	c.holds[r] = h
}

// holdForNextRead holds the revision of a read that has succeeded, if that read may be part of a loop.
func (c *Core) holdForNextRead(request kv.Request, response kv.Response) {
	r, isRange := request.(kv.RangeRequest)
	if !isRange || c.history.KeepAll {
		return
	}

	page, isFinished := response.(kv.RangeResponse)
	if !isFinished { // a long read is executed later, and is likely to fill its page
		page.More, page.Revision = r.Limit > 0, c.machine.Store().Revision()
	}

	switch {
	case page.More && r.Revision > 0:
		c.addHold(pageReader(&r), r.Revision, pageTerms)
	case page.More:
		// This is a first page, or just a look at the head of a queue, which must not cost much memory. Such reads are
		// frequent, so all those of one second share a hold.
		c.addHold(reader{second: c.clock.wall.Unix()}, page.Revision, firstPageTerms)
	case r.Revision > 0 && r.Limit > 0 && r.End != "":
		// This is the last page, but some loops read on until they get an empty one.
		c.addHold(pageReader(&r), r.Revision, lastPageTerms)
	case r.Revision > 0:
		// A loop may also list the keys first, and then get each value at the revision of that list.
		c.addHold(reader{revision: r.Revision}, r.Revision, singleReadTerms)
	}
}

func pageReader(r *kv.RangeRequest) reader {
	goal := r.End
	if r.Order == kv.SortDescend {
		goal = r.Key
	}
	return reader{revision: r.Revision, goal: crc32.ChecksumIEEE([]byte(goal))}
}

// Hold keeps a revision readable for five minutes, within the limits of the node's Compaction. Revision 0 is the
// current one, and a compacted revision selects the oldest that remains. The caller chooses a random ID for its reader,
// whose next Hold renews this one.
func (c *Core) Hold(id uint64, revision kv.Revision) {
	c.readClock()
	store := c.machine.Store()
	c.addHold(reader{id: id}, max(cmp.Or(revision, store.Revision()), store.Compacted()), explicitTerms)
}

// Release ends the hold of a reader, if it has one.
func (c *Core) Release(id uint64) {
	delete(c.holds, reader{id: id})
	c.compactor.isDue = true
}
