package kvcheck

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// slot is an operation's rank in revision order: 2r if it created revision r, and 2r+1 if it returned revision r
// without changing a key.
type slot uint64

// slotOf returns op's sort key: 2r if op created revision r, and 2r+1 if it only observed r. op must have a response.
func slotOf(op *linearize.Operation) slot {
	s := slot(op.Response.At()) << 1
	if !kv.Wrote(op.Response) {
		s |= 1
	}
	return s
}

// revision returns the response revision that the sort key s encodes.
func (s slot) revision() kv.Revision { return kv.Revision(s >> 1) }

// revisionBefore returns the store's revision just before an operation with the sort key s.
func (s slot) revisionBefore() kv.Revision {
	if s.isRead() {
		return s.revision()
	}
	return s.revision() - 1
}

// isRead reports whether s is the sort key of an operation that changed no key, and so created no revision.
func (s slot) isRead() bool { return s&1 == 1 }

// replayPlan is a history sorted by the revisions in its responses, ready to be replayed on the reference store.
type replayPlan struct {
	history linearize.History
	// order holds the history indices of the operations with a response, sorted by revision. Within a revision the
	// write comes first, and the rest follow by call time.
	order []int
	slots []slot // slots[k] is the sort key of order[k]
	// unknownWrites holds the operations with an unknown outcome that may have created a revision, sorted by call time.
	unknownWrites []int
	// gaps holds, in ascending order, the revisions that no acknowledged write created, up to the highest revision in
	// any response.
	gaps []kv.Revision
	// firstReturn[k] is the earliest return time in order[k:]. An operation called later can't precede order[k]. It
	// is nil unless there are unacknowledged revisions, compactions or lease requests.
	firstReturn     []int64
	clientName      func(int) string
	readsPast       bool // some request reads at an explicit revision
	hasRevisionless bool // some compaction or lease request has a response
	hasUnknownGrant bool // some lease grant has an unknown outcome
}

// violation explains why a history is not linearizable.
type violation struct {
	rule linearize.Rule
	// conflict holds the history indices of the operations that contradict each other.
	conflict []int
	// reason describes the violation to the user.
	reason string
}

// report stores the violation in v.
func (f *violation) report(v *linearize.Verdict) {
	v.Result = linearize.Violation
	v.Rule = f.rule
	v.Conflict = f.conflict
	v.Reason = f.reason
}

// newReplayPlan sorts the operations of h, which must be valid, by revision. It adds them to the counters in v.
func newReplayPlan(h linearize.History, v *linearize.Verdict) *replayPlan {
	p := &replayPlan{history: h, order: make([]int, 0, len(h))}
	for i := range h {
		op := &h[i]
		if op.Outcome != linearize.Refused && spec.IsSerializable(op.Request) {
			v.Serializable++
			continue
		}

		v.Count(op.Outcome)
		switch {
		case op.Outcome == linearize.Refused:
			continue
		case op.Outcome == linearize.Completed:
			p.order = append(p.order, i)
			p.hasRevisionless = p.hasRevisionless || spec.IsRevisionless(op.Request)
		case spec.MayWrite(op.Request):
			p.unknownWrites = append(p.unknownWrites, i)
		default:
			_, grant := op.Request.(kv.LeaseGrantRequest)
			p.hasUnknownGrant = p.hasUnknownGrant || grant
			continue
		}
		p.readsPast = p.readsPast || spec.ReadsPast(op.Request)
	}

	p.sortBySlot()
	slices.SortStableFunc(p.unknownWrites, func(a, b int) int { return cmp.Compare(h[a].Call, h[b].Call) })
	return p
}

// sortBySlot sorts p.order by revision, writes before reads, and stores the sort keys in p.slots. It uses a counting
// sort if revisions are dense and the history is in call order, as is usual.
func (p *replayPlan) sortBySlot() {
	n := len(p.order)
	p.slots = make([]slot, n)
	highest := slot(0)
	byCall := true
	for k, i := range p.order {
		s := slotOf(&p.history[i])
		p.slots[k] = s
		highest = max(highest, s)
		byCall = byCall && (k == 0 || p.history[p.order[k-1]].Call <= p.history[i].Call)
	}

	// A counting sort needs a counter for every sort key up to the highest, so allow only about 8 per operation.
	if !byCall || highest > slot(8*n+64) {
		p.sortByComparing()
		return
	}

	// places[s] becomes the position of the next operation with the sort key s.
	places := make([]int, highest+2)
	for _, s := range p.slots {
		places[s+1]++
	}
	for s := 1; s < len(places); s++ {
		places[s] += places[s-1]
	}

	order := make([]int, n)
	slots := make([]slot, n)
	for k, i := range p.order {
		s := p.slots[k]
		order[places[s]] = i
		slots[places[s]] = s
		places[s]++
	}
	p.order = order
	p.slots = slots
}

// sortByComparing sorts p.order by revision with a comparison sort, for histories that a counting sort does not suit.
func (p *replayPlan) sortByComparing() {
	slices.SortStableFunc(p.order, func(a, b int) int {
		x, y := &p.history[a], &p.history[b]
		return cmp.Or(cmp.Compare(slotOf(x), slotOf(y)), cmp.Compare(x.Call, y.Call))
	})
	for k, i := range p.order {
		p.slots[k] = slotOf(&p.history[i])
	}
}

// slotEnd returns the exclusive end of the run of operations in p.order that have the same sort key as p.order[k],
// such as all reads at one revision.
func (p *replayPlan) slotEnd(k int) int {
	to := k + 1
	for to < len(p.order) && p.slots[to] == p.slots[k] {
		to++
	}
	return to
}

// checkRevisions returns a violation that the header revisions alone prove, or nil: a revision that is impossibly
// low, that two writes created, or that contradicts real-time order.
func (p *replayPlan) checkRevisions() *violation {
	latest := -1 // the operation called last among those earlier in revision order
	for from := 0; from < len(p.order); {
		to := p.slotEnd(from)
		s := p.slots[from]
		first := p.order[from]
		switch {
		case s.revisionBefore() < 1:
			reason := p.describe(first) +
				" has an impossible revision: an empty store is at 1, and the first change creates 2"
			return &violation{linearize.RuleEveryRevision, []int{first}, reason}
		case !s.isRead() && to-from > 1:
			second := p.order[from+1]
			reason := fmt.Sprintf("%s and %s both created revision %d",
				p.describe(first), p.describe(second), p.history[first].Response.At())
			return &violation{linearize.RuleOneWriter, []int{first, second}, reason}
		}

		// Operations with the same sort key may be in any order, so update latest only after all of them.
		last := latest
		for _, i := range p.order[from:to] {
			op := &p.history[i]
			if latest >= 0 && p.history[latest].Call > op.Return {
				reason := p.formatRealTimeViolation(latest, i)
				return &violation{linearize.RuleRealTime, []int{latest, i}, reason}
			}
			if last < 0 || op.Call > p.history[last].Call {
				last = i
			}
		}
		latest = last
		from = to
	}
	return nil
}

// findGaps stores in p.gaps the revisions that no acknowledged write created. It returns a violation if there are more
// than the writes with an unknown outcome and maxExpiries lease expiries can explain.
func (p *replayPlan) findGaps(maxExpiries int) *violation {
	maxGaps := len(p.unknownWrites) + maxExpiries
	startRevision := kv.Revision(2) // the empty store has revision 1
	for k, s := range p.slots {
		end := s.revision() // all revisions below end exist before this operation
		// A read has seen its revision, whereas a write creates it. The limit prevents an overflow.
		if s.isRead() && end < math.MaxInt64 {
			end++
		}
		for ; startRevision < end; startRevision++ {
			if len(p.gaps) == maxGaps {
				return &violation{
					rule:     linearize.RuleEveryRevision,
					conflict: []int{p.order[k]},
					reason:   p.formatTooFewWrites(p.order[k], startRevision, maxGaps),
				}
			}
			p.gaps = append(p.gaps, startRevision)
		}
		if !s.isRead() && s.revision() == startRevision && startRevision < math.MaxInt64 {
			// This acknowledged write accounts for the revision.
			startRevision++
		}
	}

	// firstReturn[k] is the earliest return in p.order[k:]. The replay needs it only if it has choices to make.
	if len(p.gaps) > 0 || p.hasRevisionless || p.hasUnknownGrant {
		p.firstReturn = p.deadlinesOf(p.order, math.MaxInt64)
	}
	return nil
}

// deadlinesOf returns a deadline for each of ops (history indices), which must take effect before it or any later one
// returns. nextReturn is the earliest return after ops, and becomes an extra element at the end.
func (p *replayPlan) deadlinesOf(ops []int, nextReturn int64) []int64 {
	deadlines := make([]int64, len(ops)+1)
	deadlines[len(ops)] = nextReturn
	p.updateDeadlines(ops, deadlines)
	return deadlines
}

// updateDeadlines recomputes the first len(ops) deadlines from the one that follows them.
func (p *replayPlan) updateDeadlines(ops []int, deadlines []int64) {
	for k, i := range slices.Backward(ops) {
		deadlines[k] = min(deadlines[k+1], p.history[i].Return)
	}
}
