package guarantee

import (
	"cmp"
	"errors"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// checkSerializableReads checks that a serializable read with header revision r shows the store at r, which may be
// stale, and that r never decreases within one incarnation of a member.
func (c *checker) checkSerializableReads() {
	var reads []int
	for i := range c.History {
		if op := &c.History[i]; op.Outcome == linearize.Completed && spec.IsSerializable(op.Request) {
			reads = append(reads, i)
		}
	}

	c.Checked = len(reads)
	if len(reads) > 0 && c.requireLog() {
		c.checkReadContents(reads)
	}
	c.checkMonotonicReads(reads)
}

// checkReadContents compares each read at readIndices in the history with the store at the revision in its response
// header.
func (c *checker) checkReadContents(readIndices []int) {
	h := c.History
	byRevision := slices.Clone(readIndices)
	slices.SortStableFunc(byRevision, func(a, b int) int { return cmp.Compare(h[a].Response.At(), h[b].Response.At()) })

	next := 0
	checkReadsUpTo := func(s *spec.Store) {
		for ; next < len(byRevision) && h[byRevision[next]].Response.At() <= s.Revision(); next++ {
			i := byRevision[next]
			mark := s.Mark()
			if s.Revision() != h[i].Response.At() || !s.Step(h[i].Request, h[i].Response) {
				c.violatef([]int{i}, h[i].Response.At(), "%s is not what the store held at that revision",
					c.describe(i))
			}
			s.Undo(mark)
		}
	}

	// Reads at revision 1 saw the empty store, before the first log entry.
	checkReadsUpTo(spec.New(spec.Options{}))
	c.log.replay(func(_ int, s *spec.Store, _ error) { checkReadsUpTo(s) })

	if next < len(byRevision) {
		i := byRevision[next]
		c.violatef([]int{i}, h[i].Response.At(), "%s names a revision that the log never reached: it ends at %d",
			c.describe(i), c.log.lastRevision())
	}
}

// checkMonotonicReads examines the reads at readIndices in the history. It records a violation if a member
// returns an older revision than it has returned before, without a restart in between.
func (c *checker) checkMonotonicReads(readIndices []int) {
	if len(c.ServedBy) != len(c.History) {
		// It was not recorded which members served the reads.
		return
	}

	h := c.History
	calls, returns := slices.Clone(readIndices), slices.Clone(readIndices)
	slices.SortStableFunc(calls, func(a, b int) int { return cmp.Compare(h[a].Call, h[b].Call) })
	slices.SortStableFunc(returns, func(a, b int) int { return cmp.Compare(h[a].Return, h[b].Return) })

	// newest holds each process's read with the highest revision, among those that returned before read i was called.
	newest := map[Process]int{}
	for _, i := range calls {
		for ; len(returns) > 0 && h[returns[0]].Return < h[i].Call; returns = returns[1:] {
			k := returns[0]
			if old, ok := newest[c.ServedBy[k]]; !ok || h[k].Response.At() > h[old].Response.At() {
				newest[c.ServedBy[k]] = k
			}
		}

		if k, ok := newest[c.ServedBy[i]]; ok && h[k].Response.At() > h[i].Response.At() {
			c.violatef([]int{k, i}, h[i].Response.At(),
				"member %d went back to an older revision without a restart: %s came before %s",
				c.ServedBy[i].Member, c.describe(k), c.describe(i))
		}
	}
}

// checkExplicitRevisions checks reads at explicit revisions. Each must show the state after that
// revision, or be refused: as compacted if a member had compacted it, or as a future
// revision if no earlier response had reached it.
func (c *checker) checkExplicitRevisions() {
	var reads []int
	for i := range c.History {
		op := &c.History[i]
		get, ok := op.Request.(kv.RangeRequest)
		if !ok || get.Revision <= 0 {
			continue
		}

		switch {
		case op.Outcome == linearize.Completed:
			reads = append(reads, i)
		case op.Outcome == linearize.Refused && errors.Is(op.Err, kv.ErrCompacted):
			c.Checked++
			c.checkCompactedError(i, get.Revision)
		case op.Outcome == linearize.Refused && errors.Is(op.Err, kv.ErrFutureRevision):
			c.Checked++
			c.checkFutureRevisionError(i, get)
		}
	}

	c.Checked += len(reads)
	if len(reads) > 0 && c.requireLog() {
		c.checkPastReads(reads)
	}
}

// checkPastReads compares each read at readIndices in the history with the store at the requested revision, even if
// that revision was compacted later.
func (c *checker) checkPastReads(readIndices []int) {
	h := c.History
	last := c.log.replay(func(int, *spec.Store, error) {})

	for _, i := range readIndices {
		get := h[i].Request.(kv.RangeRequest)
		if get.Revision > last.Revision() {
			c.violatef([]int{i}, get.Revision, "%s reads a revision that the log never reached: it ends at %d",
				c.describe(i), last.Revision())
			continue
		}
		if !last.MatchesRange(get, h[i].Response) {
			c.violatef([]int{i}, get.Revision, "%s is not what the store held at revision %d",
				c.describe(i), get.Revision)
		}
	}
}

// checkCompactedError examines operation i, a read at readRevision that failed with ErrCompacted. It records a
// violation if no compaction above readRevision can have preceded the read.
func (c *checker) checkCompactedError(i int, readRevision kv.Revision) {
	if c.Applied == nil {
		// Without the applied log, the compactions are not known.
		return
	}

	for _, compaction := range c.log.compactions {
		op := c.Applied[compaction.entry].Op
		// A compaction that no client requested (op < 0) may have happened at any time.
		if compaction.revision > readRevision && (op < 0 || c.History[op].Call <= c.History[i].Return) {
			return
		}
	}
	c.violatef([]int{i}, readRevision, "%s, but nothing above revision %d had been compacted",
		c.describe(i), readRevision)
}

// checkFutureRevisionError examines operation i, whose request req failed with ErrFutureRevision. It records a
// violation if some response had reached req.Revision before the operation was called.
func (c *checker) checkFutureRevisionError(i int, req kv.RangeRequest) {
	if req.Serializable {
		return // a serializable read may be served by a lagging member
	}

	for k := range c.History {
		op := &c.History[k]
		if op.Outcome == linearize.Completed && op.Return < c.History[i].Call && op.Response.At() >= req.Revision {
			c.violatef([]int{k, i}, req.Revision, "%s, but %s had returned before",
				c.describe(i), c.describe(k))
			return
		}
	}
}
