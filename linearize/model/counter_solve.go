package model

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
)

// counterHistory holds the operations on a counter that only grows, in call order. An operation is its index. See
// "Counters that only grow" in the package documentation.
type counterHistory []linearize.Event[counterInput, int64]

// solveCounter implements Model.Solve.
func solveCounter(
	start counterState, ops []linearize.Event[counterInput, int64], spend func() bool,
) linearize.Solution {
	// Within these limits, no sum overflows.
	const maxAmount, maxValue = 1 << 32, 1 << 60
	isHuge := func(n int64) bool { return n < -maxValue || n > maxValue }
	if start.relative || isHuge(start.n) {
		return linearize.Solution{}
	}
	for _, op := range ops {
		if op.Input.add < 0 || op.Input.add > maxAmount || isHuge(op.Output) {
			return linearize.Solution{}
		}
	}

	h := counterHistory(ops)
	if v := cmp.Or(h.checkUpperBounds(start.n), h.checkLowerBounds(start.n)); v != nil {
		return *v
	}
	gaps := h.gaps(start.n)
	for n, g := range gaps {
		if g.size < 0 { // never the first, because of its lower bound
			return *violation([]int{g.read, gaps[n-1].read}, "can't be right: another add led from %d to %d",
				h.valueBefore(gaps[n-1].read), h[gaps[n-1].read].Output)
		}
	}
	return newGapSearch(h, gaps, spend).solve()
}

// isRead reports whether operation i has returned the counter's value, as an add-and-get does too.
func (h counterHistory) isRead(i int) bool {
	return h[i].Input.read && h[i].Outcome == linearize.Completed
}

// valueBefore returns the value that read i found, before it added its own amount.
func (h counterHistory) valueBefore(i int) int64 { return h[i].Output - h[i].Input.add }

// compareReturns orders completed operations by their returns.
func (h counterHistory) compareReturns(a, b int) int {
	return cmp.Or(cmp.Compare(h[a].Return, h[b].Return), cmp.Compare(a, b))
}

// byReturn lists the completed operations in the order of their returns.
func (h counterHistory) byReturn() (list []int) {
	for i := range h {
		if h[i].Outcome == linearize.Completed {
			list = append(list, i)
		}
	}
	slices.SortFunc(list, h.compareReturns)
	return list
}

// checkUpperBounds returns a violation if a read exceeds the sum of all adds that were called before it returned.
func (h counterHistory) checkUpperBounds(start int64) *linearize.Solution {
	sum := start
	next := 0
	for _, i := range h.byReturn() {
		for ; next < len(h) && h[next].Call <= h[i].Return; next++ {
			sum += h[next].Input.add
		}
		if h.isRead(i) && h[i].Output > sum {
			return violation([]int{i}, "can't be right: all adds that were called before its return lead to only %d",
				sum)
		}
	}
	return nil
}

// checkLowerBounds returns a violation if a read is less than an earlier value plus the adds that were called and
// acknowledged between the two.
func (h counterHistory) checkLowerBounds(start int64) *linearize.Solution {
	// A read that has returned shows that the counter is at least acknowledged + excess. best is the position of
	// the highest bound up to this one.
	type bound struct {
		read, best    int
		value, excess int64
	}
	bounds := []bound{{read: noOp, value: start, excess: start}}
	var acknowledged int64

	processReturn := func(i int) {
		if h.isRead(i) {
			bounds = append(bounds, bound{read: i, value: h[i].Output, excess: h[i].Output - acknowledged})
		}
		acknowledged += h[i].Input.add

		// The reads that returned after the call of i may already include its amount.
		first := sort.Search(len(bounds), func(k int) bool { return k > 0 && h[bounds[k].read].Return >= h[i].Call })
		for k := first; k < len(bounds); k++ {
			b := &bounds[k]
			b.excess -= h[i].Input.add
			b.best = bounds[k-1].best
			if b.excess >= bounds[b.best].excess {
				b.best = k
			}
		}
	}

	returns := h.byReturn()
	for i := range h {
		for ; len(returns) > 0 && h[returns[0]].Return < h[i].Call; returns = returns[1:] {
			processReturn(returns[0])
		}

		b := bounds[bounds[len(bounds)-1].best]
		if h.isRead(i) && h.valueBefore(i) < acknowledged+b.excess {
			return h.tooLow(i, b.read, b.value)
		}
	}
	return nil
}

// tooLow returns the violation in which read i is less than value plus the adds since then. value is the result of
// the read earlier, or the initial value if that is noOp.
func (h counterHistory) tooLow(i, earlier int, value int64) *linearize.Solution {
	var adds []int
	var sum int64
	for k, op := range h {
		isAfter := earlier == noOp || op.Call > h[earlier].Return
		if isAfter && op.Outcome == linearize.Completed && op.Return < h[i].Call && op.Input.add > 0 {
			adds = append(adds, k)
			sum += op.Input.add
		}
	}

	reason := fmt.Sprintf("the counter had been %d", value)
	if len(adds) == 0 {
		reason += " before, and no add is negative"
	} else {
		reason += fmt.Sprintf(", and %s called and acknowledged since then raised it by %d to at least %d",
			english.Count(len(adds), "add"), sum, value+sum)
	}
	if h[i].Input.add > 0 {
		reason += fmt.Sprintf(", so this result must be at least %d", value+sum+h[i].Input.add)
	}

	const maxListed = 20 // a final read can follow thousands
	conflict := append([]int{i, earlier}, lists.Last(adds, maxListed)...)
	return violation(conflict, "can't be right: %s", reason)
}

// gap is the part of a linearization between a read and the one before it.
type gap struct {
	read int
	// size is the sum of the adds in the gap.
	size int64
	// earliest is the last call of this read or an earlier one, and deadline the first return of it or a later one.
	earliest, deadline int64
	// slack limits the sum of the timeouts up to here. With more, the acknowledged adds would exceed some read.
	slack int64
	// adds holds the acknowledged adds that were called by this deadline, but not by the previous one.
	adds []int
}

// gaps returns the gaps in the only order that their reads can have.
func (h counterHistory) gaps(start int64) (gaps []gap) {
	for i := range h {
		if h.isRead(i) {
			gaps = append(gaps, gap{read: i})
		}
	}
	slices.SortStableFunc(gaps, func(a, b gap) int {
		return cmp.Or(cmp.Compare(h.valueBefore(a.read), h.valueBefore(b.read)),
			cmp.Compare(h[a.read].Output, h[b.read].Output))
	})

	returns := slices.DeleteFunc(h.byReturn(), h.isRead)
	value := start
	earliest := int64(math.MinInt64)
	slack := int64(0)
	for n := range gaps {
		g := &gaps[n]
		g.size = h.valueBefore(g.read) - value
		value = h[g.read].Output
		earliest = max(earliest, h[g.read].Call)
		slack += g.size
		for ; len(returns) > 0 && h[returns[0]].Return < earliest; returns = returns[1:] {
			slack -= h[returns[0]].Input.add
		}
		g.earliest = earliest
		g.deadline = h[g.read].Return
		g.slack = slack
	}
	for n := len(gaps) - 2; n >= 0; n-- {
		gaps[n].deadline = min(gaps[n].deadline, gaps[n+1].deadline)
		gaps[n].slack = min(gaps[n].slack, gaps[n+1].slack)
	}

	i := 0
	for n := range gaps {
		g := &gaps[n]
		for ; i < len(h) && h[i].Call <= g.deadline; i++ {
			if h[i].Outcome == linearize.Completed && !h.isRead(i) && h[i].Input.add > 0 {
				g.adds = append(g.adds, i)
			}
		}
	}
	return gaps
}
