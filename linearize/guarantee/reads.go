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
func checkSerializableReads(r *Record, log *replayedLog) linearize.Property {
	p := result{Name: SerializableReads}
	var reads []int
	for i := range r.History {
		if op := &r.History[i]; op.Outcome == linearize.Completed && spec.IsSerializable(op.Request) {
			reads = append(reads, i)
		}
	}
	p.Checked = len(reads)
	if len(reads) == 0 {
		return p.finish("")
	}

	r.checkReadContents(reads, log, &p)
	r.checkMonotonicReads(reads, &p)
	return p.finish(log.missingInput())
}

// checkReadContents compares each read at readIndices in the history with the store at the revision in its response
// header. It records a mismatch in p.
func (r *Record) checkReadContents(readIndices []int, log *replayedLog, p *result) {
	if log.applied == nil {
		return
	}
	h := r.History
	byRevision := slices.Clone(readIndices)
	slices.SortStableFunc(byRevision, func(a, b int) int { return cmp.Compare(h[a].Response.At(), h[b].Response.At()) })

	next := 0
	checkReadsUpTo := func(s *spec.Store) {
		for ; next < len(byRevision) && h[byRevision[next]].Response.At() <= s.Revision(); next++ {
			i := byRevision[next]
			mark := s.Mark()
			if s.Revision() != h[i].Response.At() || !s.Step(h[i].Request, h[i].Response) {
				p.violatef([]int{i}, h[i].Response.At(), "%s is not what the store held at that revision",
					r.describe(i))
			}
			s.Undo(mark)
		}
	}

	checkReadsUpTo(spec.New(spec.Options{}))
	log.replay(func(_ int, s *spec.Store, _ error) { checkReadsUpTo(s) })

	if next < len(byRevision) {
		i := byRevision[next]
		p.violatef([]int{i}, h[i].Response.At(), "%s names a revision that the log never reached: it ends at %d",
			r.describe(i), log.lastRevision())
	}
}

// checkMonotonicReads examines the reads at readIndices in the history. It records a violation in p if a member
// returns an older revision than it has returned before, without a restart in between.
func (r *Record) checkMonotonicReads(readIndices []int, p *result) {
	if len(r.ServedBy) != len(r.History) {
		return
	}

	h := r.History
	byProcess := map[Process][]int{}
	var processes []Process
	for _, i := range readIndices {
		if byProcess[r.ServedBy[i]] == nil {
			processes = append(processes, r.ServedBy[i])
		}
		byProcess[r.ServedBy[i]] = append(byProcess[r.ServedBy[i]], i)
	}

	for _, process := range processes {
		calls := slices.Clone(byProcess[process])
		returns := slices.Clone(byProcess[process])
		slices.SortStableFunc(calls, func(a, b int) int { return cmp.Compare(h[a].Call, h[b].Call) })
		slices.SortStableFunc(returns, func(a, b int) int { return cmp.Compare(h[a].Return, h[b].Return) })

		// newest is the read with the highest revision among those that returned before read i was called.
		newest, n := -1, 0
		for _, i := range calls {
			for ; n < len(returns) && h[returns[n]].Return < h[i].Call; n++ {
				if newest < 0 || h[returns[n]].Response.At() > h[newest].Response.At() {
					newest = returns[n]
				}
			}
			if newest >= 0 && h[newest].Response.At() > h[i].Response.At() {
				p.violatef([]int{newest, i}, h[i].Response.At(),
					"member %d went back to an older revision without a restart: %s came before %s",
					process.Member, r.describe(newest), r.describe(i))
			}
		}
	}
}

// checkExplicitRevisions checks reads at explicit revisions. Each must show the state after that
// revision, or be refused: as compacted if a member had compacted it, or as a future
// revision if no earlier response had reached it.
func checkExplicitRevisions(r *Record, log *replayedLog) linearize.Property {
	p := result{Name: ExplicitRevisions}
	var reads []int
	for i := range r.History {
		op := &r.History[i]
		get, ok := op.Request.(kv.RangeRequest)
		if !ok || get.Revision <= 0 {
			continue
		}
		switch {
		case op.Outcome == linearize.Completed:
			reads = append(reads, i)
		case op.Outcome == linearize.Refused && errors.Is(op.Err, kv.ErrCompacted):
			p.Checked++
			r.checkCompactedError(i, get.Revision, log, &p)
		case op.Outcome == linearize.Refused && errors.Is(op.Err, kv.ErrFutureRevision):
			p.Checked++
			r.checkFutureRevisionError(i, get, &p)
		}
	}

	p.Checked += len(reads)
	if len(reads) == 0 {
		return p.finish("")
	}
	if log.applied != nil {
		r.checkPastReads(reads, log, &p)
	}
	return p.finish(log.missingInput())
}

// checkPastReads compares each read at readIndices in the history with the store at the requested revision, even if
// that revision was compacted later. It records a mismatch in p.
func (r *Record) checkPastReads(readIndices []int, log *replayedLog, p *result) {
	h := r.History
	last := log.replay(func(int, *spec.Store, error) {})

	for _, i := range readIndices {
		get := h[i].Request.(kv.RangeRequest)
		if get.Revision > last.Revision() {
			p.violatef([]int{i}, get.Revision, "%s reads a revision that the log never reached: it ends at %d",
				r.describe(i), last.Revision())
			continue
		}
		if !last.MatchesRange(get, h[i].Response) {
			p.violatef([]int{i}, get.Revision, "%s is not what the store held at revision %d",
				r.describe(i), get.Revision)
		}
	}
}

// checkCompactedError examines operation i, a read at readRevision that failed with ErrCompacted. It records a
// violation in p if no compaction above readRevision can have preceded the read.
func (r *Record) checkCompactedError(i int, readRevision kv.Revision, log *replayedLog, p *result) {
	if log.applied == nil {
		return
	}
	for _, c := range log.compactions {
		op := log.applied[c.entry].Op
		if c.revision > readRevision && (op < 0 || r.History[op].Call <= r.History[i].Return) {
			return
		}
	}
	p.violatef([]int{i}, readRevision, "%s, but nothing above revision %d had been compacted",
		r.describe(i), readRevision)
}

// checkFutureRevisionError examines operation i, whose request req failed with ErrFutureRevision. It records a
// violation in p if some response had reached req.Revision before the operation was called.
func (r *Record) checkFutureRevisionError(i int, req kv.RangeRequest, p *result) {
	if req.Serializable {
		return // a serializable read may be served by a lagging member
	}
	for k := range r.History {
		op := &r.History[k]
		if op.Outcome == linearize.Completed && op.Return < r.History[i].Call && op.Response.At() >= req.Revision {
			p.violatef([]int{k, i}, req.Revision, "%s, but %s had returned before",
				r.describe(i), r.describe(k))
			return
		}
	}
}
