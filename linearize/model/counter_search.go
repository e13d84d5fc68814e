package model

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/linearize"
)

// gapSearch assigns the adds of a counter to the gaps between its reads, by a beam search.
type gapSearch struct {
	h    counterHistory
	gaps []gap
	// timeouts holds the adds with an unknown outcome: a list in call order for each amount, the largest first.
	timeouts [][]int
	// width limits the assignments in a layer.
	width int
	// relaxed lets a timeout count more than once; see merge. A violation that is found then is real, but a
	// linearization may not be.
	relaxed bool

	// spend charges one step to the budget, and reports whether the search may continue.
	spend func() bool
	// unpaid is the work that has not been charged to the budget yet.
	unpaid int
	// exhausted is set once spend has returned false.
	exhausted bool
}

// assignment is one way to fill the gaps up to some read.
type assignment struct {
	previous *assignment
	// taken holds the adds in the last gap.
	taken []int
	// pending holds the acknowledged adds that were called by the gap's deadline, but are left to later gaps. They are
	// in the order of their returns.
	pending []int
	// used counts the adds that have been taken from each list in gapSearch.timeouts.
	used []int
	// timedOut is the sum of those adds.
	timedOut int64
	// cost is lower for an assignment that leaves more freedom to the later gaps.
	cost int64
}

// layer holds assignments up to the same read. It is truncated if the search has dropped assignments for lack of width,
// here or in an earlier layer. Otherwise, if the history has a linearization, one of the assignments leads to one.
type layer struct {
	assignments []*assignment
	truncated   bool
}

func newGapSearch(h counterHistory, gaps []gap, spend func() bool) *gapSearch {
	byAmount := map[int64][]int{}
	for i, op := range h {
		if op.Outcome == linearize.Unknown {
			byAmount[op.Input.add] = append(byAmount[op.Input.add], i)
		}
	}

	s := &gapSearch{h: h, gaps: gaps, spend: spend}
	for _, amount := range slices.Backward(slices.Sorted(maps.Keys(byAmount))) {
		s.timeouts = append(s.timeouts, byAmount[amount])
	}
	return s
}

// solve returns the result of a narrow search, which usually finds a linearization if there is one. If that is
// undecided, it tries to prove a violation, and then a wide search.
func (s *gapSearch) solve() linearize.Solution {
	const (
		narrow = 64
		wide   = 1024 // limits the memory
	)
	if found := s.run(narrow); found.Result != linearize.Undecided {
		return found
	}

	s.relaxed = true
	if found := s.run(wide); found.Result == linearize.Violation {
		return found
	}

	s.relaxed = false
	return s.run(wide)
}

// run fills one gap after another. It is stuck if no assignment fills a gap, but truncation may be the reason. It then
// doubles the width, and goes back by that many gaps. Once it is past the obstacle, the width shrinks again.
func (s *gapSearch) run(maxWidth int) linearize.Solution {
	const minWidth = 2
	s.width = minWidth

	layers := []layer{{assignments: []*assignment{{used: make([]int, len(s.timeouts))}}}}
	stuck := -1 // the furthest gap at which the search has been stuck
	for n := 0; n < len(s.gaps); n = len(layers) - 1 {
		if n > stuck {
			s.width = max(minWidth, s.width/2)
		}

		next := s.extend(layers[n], n)
		switch {
		case s.exhausted:
			return linearize.Solution{}
		case len(next.assignments) > 0:
			layers = append(layers, next)
		case !next.truncated: // every assignment was tried
			return *violation([]int{s.gaps[n].read},
				"fits nowhere: no choice of adds leads both to this value and to those of the other reads")
		case s.width == maxWidth:
			return linearize.Solution{}
		default:
			stuck = max(stuck, n)
			s.width *= 2
			layers = layers[:max(0, n-s.width)+1]
		}
	}
	return s.solution(layers[len(s.gaps)].assignments[0])
}

// amount returns the amount of the adds in s.timeouts[c].
func (s *gapSearch) amount(c int) int64 { return s.h[s.timeouts[c][0]].Input.add }

// addsPerStep is how many adds the search can look at in the time of a step of the general algorithms.
const addsPerStep = 16

// charge pays for looking at n adds, and reports whether the search may continue.
func (s *gapSearch) charge(n int) bool {
	for s.unpaid += n; s.unpaid >= addsPerStep && !s.exhausted; s.unpaid -= addsPerStep {
		s.exhausted = !s.spend()
	}
	return !s.exhausted
}

// extend returns the best ways to fill gap n after the assignments in from.
func (s *gapSearch) extend(from layer, n int) layer {
	f := gapFiller{gapSearch: s, gap: &s.gaps[n], later: s.gaps[n+1:], truncated: from.truncated}
	for _, a := range from.assignments {
		f.fillAfter(a)
	}
	if s.relaxed {
		f.assignments = merge(f.assignments)
	}

	// Sort the best first. Assignments that compare as equal leave the same adds to the later gaps, so one is enough.
	compare := func(a, b *assignment) int {
		if a.cost != b.cost {
			return cmp.Compare(a.cost, b.cost)
		}
		return cmp.Or(slices.CompareFunc(b.pending, a.pending, s.h.compareReturns), slices.Compare(b.used, a.used))
	}
	slices.SortStableFunc(f.assignments, compare)
	list := slices.CompactFunc(f.assignments, func(a, b *assignment) bool { return compare(a, b) == 0 })

	best := list[:min(len(list), s.width)]
	return layer{assignments: slices.Clone(best), truncated: f.truncated || len(list) > s.width}
}

// merge replaces each group of assignments with the same pending adds by a single one, which keeps every timeout that
// any assignment of the group has left. For example, the counts used = [2 0] and [0 3] are merged to [0 0].
//
// The result may not be a real assignment, but it can continue in every way that one of its group can. So a gap that
// the merged assignments can't fill still proves a violation. And as there are fewer of them, a layer is less often
// truncated, which would spoil that proof.
func merge(list []*assignment) (merged []*assignment) {
	slices.SortStableFunc(list, func(a, b *assignment) int { return slices.Compare(a.pending, b.pending) })

	var group *assignment // the first of the current group, which is changed to stand for all
	for _, a := range list {
		if beginsGroup := group == nil || !slices.Equal(group.pending, a.pending); beginsGroup {
			group = a
			merged = append(merged, a)
		}
		for c, n := range a.used {
			group.used[c] = min(group.used[c], n)
		}
	}
	return merged
}

// solution returns the linearization in which last has filled the last gap.
func (s *gapSearch) solution(last *assignment) linearize.Solution {
	parts := make([][]int, len(s.gaps))
	for n, g := range slices.Backward(s.gaps) {
		parts[n] = append(slices.Sorted(slices.Values(last.taken)), g.read)
		last = last.previous
	}

	// Each operation takes effect as early as it can: at its call, but not before the operation that precedes it.
	var effects []effect
	placed := make([]bool, len(s.h))
	now := int64(math.MinInt64)
	for _, i := range slices.Concat(parts...) {
		now = max(now, s.h[i].Call)
		effects = append(effects, effect{i, now})
		placed[i] = true
	}

	// The other adds have the amount 0, or return after the last read has taken effect.
	for i, op := range s.h {
		if !placed[i] && op.Outcome == linearize.Completed {
			effects = append(effects, effect{i, op.Return})
		}
	}
	return linearization(effects)
}

// gapFiller enumerates the ways to fill one gap, and collects them in a layer.
type gapFiller struct {
	*gapSearch
	*gap
	layer
	// later holds the gaps after this one.
	later []gap
	// draft is the assignment that is being built.
	draft assignment
	// candidates holds the acknowledged adds that may be in the gap, in the order of their returns. The choices are
	// numbered by position: first one for each candidate, and then one for each list in gapSearch.timeouts.
	candidates []int
	// supply holds the sum of the available amounts from each position on.
	supply []int64
	// called counts the adds in each list of timeouts that were called by the gap's deadline.
	called []int
	// room is the number of assignments that may still be made from draft.previous.
	room int
}

// fillAfter collects the assignments that continue a.
func (f *gapFiller) fillAfter(a *assignment) {
	f.draft.previous = a
	f.draft.used = append(f.draft.used[:0], a.used...)
	f.candidates = append(append(f.candidates[:0], a.pending...), f.adds...)
	slices.SortFunc(f.candidates, f.h.compareReturns)

	// Collect the amount that is available at each position, and then add up from the end.
	f.supply = f.supply[:0]
	f.called = f.called[:0]
	for _, i := range f.candidates {
		f.supply = append(f.supply, f.h[i].Input.add)
	}
	for c, list := range f.timeouts {
		called := sort.Search(len(list), func(k int) bool { return f.h[list[k]].Call > f.deadline })
		f.called = append(f.called, called)
		f.supply = append(f.supply, int64(called-a.used[c])*f.amount(c))
	}
	f.supply = append(f.supply, 0)
	for k := len(f.supply) - 2; k >= 0; k-- {
		f.supply[k] += f.supply[k+1]
	}

	f.room = 2 * f.width
	f.charge(len(f.supply))
	f.choose(0, f.size, f.deadline, 0)
}

// choose takes or skips the add at position k, and so on, until the missing amount is 0. The read must take effect
// by deadline.
//
// dominated avoids taking adds that only replace a skipped one, because the branch that takes that add has been tried.
// Bit n is set if taking n more would be such a replacement. For example, skipping an add of 5 sets bit 5. Then taking
// an add of 2 also sets bit 3, because 2 + 3 would replace the 5. Amounts above 63 have no bit, and are always tried.
func (f *gapFiller) choose(k int, missing, deadline int64, dominated uint64) {
	isDominated := func(amount int64) bool { return (dominated>>amount)&1 == 1 }
	switch {
	case deadline < f.earliest: // no time is left at which the read could take effect
		return
	case missing > f.supply[k], isDominated(missing):
		return
	case !f.charge(1):
		return
	case f.room == 0:
		f.truncated = true
		return
	case missing == 0:
		f.finish(f.candidates[min(k, len(f.candidates)):])
		return
	}

	// take tries the branch with add i, which continues at position next. It returns the bit to set in dominated for
	// the branch without that add, or 0 if the add was called too late for this gap.
	d := &f.draft
	take := func(i, next int) (skipped uint64) {
		amount := f.h[i].Input.add
		if f.h[i].Call > deadline {
			return 0
		}
		if amount <= missing && !isDominated(amount) {
			d.taken = append(d.taken, i)
			f.choose(next, missing-amount, deadline, dominated|(dominated>>amount))
			d.taken = d.taken[:len(d.taken)-1]
		}
		return 1 << amount
	}

	c := k - len(f.candidates) // the index in f.timeouts, once k is past the candidates
	switch {
	case k < len(f.candidates):
		// An acknowledged add that is skipped follows the read, so the read must take effect before that add returns.
		i := f.candidates[k]
		skipped := take(i, k+1)
		d.pending = append(d.pending, i)
		f.choose(k+1, missing, min(deadline, f.h[i].Return), dominated|skipped)
		d.pending = d.pending[:len(d.pending)-1]
	case d.used[c] < f.called[c]:
		// Take the list's next timeout, and stay at position k to take more. Or else skip the rest of the list.
		i := f.timeouts[c][d.used[c]]
		d.used[c]++
		skipped := take(i, k)
		d.used[c]--
		f.choose(k+1, missing, deadline, dominated|skipped)
	default: // the list has no timeout left that was called in time
		f.choose(k+1, missing, deadline, dominated)
	}
}

// finish collects the draft, unless a remaining candidate must precede the read, or the timeouts leave too little
// room for the acknowledged adds.
func (f *gapFiller) finish(remaining []int) {
	a := f.draft
	a.timedOut = a.previous.timedOut
	for c, n := range a.used {
		a.timedOut += int64(n-a.previous.used[c]) * f.amount(c)
	}
	f.charge(len(a.used))

	omitsEarlierAdd := len(remaining) > 0 && f.h[remaining[0]].Return < f.earliest // remaining[0] returns first
	if a.timedOut > f.slack || omitsEarlierAdd {
		return
	}

	a.taken = slices.Clone(a.taken)
	a.pending = slices.Concat(a.pending, remaining)
	a.used = slices.Clone(a.used)
	a.cost = f.cost(&a)
	f.assignments = append(f.assignments, &a)
	f.room--
	f.charge(2*addsPerStep + len(a.taken) + len(a.pending))
}

// cost rates a; lower is better. Above all it penalizes using timeouts, especially small and scarce ones. Less so, it
// penalizes a large pending add that only a few later gaps can take. The weights were found by experiment. They affect
// only how soon the search ends.
func (f *gapFiller) cost(a *assignment) (cost int64) {
	for c, n := range a.used {
		timeoutsLeft := f.called[c] - n
		cost += int64(n) << 16
		cost += (1 << 24) / int64(timeoutsLeft+1) / f.amount(c)
	}
	for _, i := range a.pending {
		gapsLeft := sort.Search(len(f.later), func(n int) bool { return f.later[n].earliest > f.h[i].Return })
		cost += ((f.h[i].Input.add - 1) << 12) / int64(gapsLeft+1)
	}
	return cost
}
