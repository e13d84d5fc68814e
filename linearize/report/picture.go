// Package report writes the verdict of a linearizability check as a self-contained HTML page. Use [Model] after
// [linearize.CheckModel], and [HTML] for any other [linearize.Explanation].
//
// The page draws the history, readable up to a thousand operations: one row of bars for each client, the linearization
// order, contradictions, and faults as bands.
package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// Bar is an operation, drawn as a horizontal bar from its call to its return.
type Bar = linearize.CoreOperation

// Picture is a timeline diagram of a history, with a bar for each operation and a shaded band for each fault.
type Picture struct {
	Bars  []Bar
	Bands []history.Band
	// Order is the linearization, as indexes of operations. For a violation it is the longest one found.
	Order []int
	// Core holds the history indices of the operations that contradict each other, which are highlighted.
	Core []int
}

// maxBars limits the operations that are drawn. A longer history is cut down to the operations around the violation
// or, without a violation, to its beginning.
const maxBars = 1000

// contextBars is the number of operations drawn before and after each contradicting operation in a long history.
const contextBars = 60

// positionedBar is an operation's bar with its position on the time axis and in the linearization.
type positionedBar struct {
	Bar
	// from and to are the columns of the time axis at which the operation was called and returned.
	from, to int
	// open is set if the operation never returned. Then to equals from.
	open bool
	// core is set if the operation is among those that prove a linearizability violation.
	core bool
	// ordinal is the operation's 1-based position in the linearization, or 0 if it has none. effectColumn is the
	// column of its linearization point.
	ordinal, effectColumn int
}

// layout holds the geometry of a Picture. Each distinct call or return time gets one column of the time axis, however
// much time passed in between. The axis wraps into rows.
type layout struct {
	bars []positionedBar
	// clients holds the client names in the order in which their lanes are drawn, top to bottom.
	clients []string
	times   []int64
	bands   []history.Band
	// omitted is the number of operations that are not drawn.
	omitted   int
	violation bool
	// columnWidth is the distance in pixels between consecutive call or return times.
	columnWidth int
}

// layout selects the operations to draw and computes their positions.
func (p *Picture) layout() *layout {
	l := &layout{violation: len(p.Core) > 0}
	bars := p.visibleBars()
	l.omitted = len(p.Bars) - len(bars)

	for _, b := range bars {
		l.times = append(l.times, b.Call)
		if b.Outcome != linearize.Unknown {
			l.times = append(l.times, b.Return)
		}
		if !slices.Contains(l.clients, b.Client) {
			l.clients = append(l.clients, b.Client)
		}
	}
	slices.Sort(l.times)
	l.times = slices.Compact(l.times)
	// Widen the columns of a short history, so that it fills a row.
	l.columnWidth = max(minColumnWidth, min(maxColumnWidth, minColumnWidth*columnsPerRow/(len(l.times)+1)))
	slices.SortStableFunc(l.clients, compareNames)

	for _, b := range bars {
		d := positionedBar{
			Bar: b, from: l.column(b.Call), core: slices.Contains(p.Core, b.Op), open: b.Outcome == linearize.Unknown,
		}
		d.to = d.from
		if !d.open {
			d.to = l.column(b.Return)
		}
		l.bars = append(l.bars, d)
	}
	l.assignOrder(p.Order)

	for _, b := range p.Bands {
		if len(l.times) > 0 && b.To >= l.times[0] && b.From <= l.times[len(l.times)-1] {
			l.bands = append(l.bands, b)
		}
	}
	return l
}

// visibleBars returns the operations to draw, in call order. For a long history, that is only an excerpt.
func (p *Picture) visibleBars() []Bar {
	bars := slices.Clone(p.Bars)
	slices.SortStableFunc(bars, func(a, b Bar) int { return cmp.Compare(a.Call, b.Call) })
	if len(bars) <= maxBars {
		return bars
	}
	if len(p.Core) == 0 {
		return bars[:maxBars]
	}

	// Keep the neighbors of each operation in p.Core, the ones that contradict each other.
	keep := make([]bool, len(bars))
	for i, b := range bars {
		if slices.Contains(p.Core, b.Op) {
			for k := max(0, i-contextBars); k < min(len(bars), i+contextBars); k++ {
				keep[k] = true
			}
		}
	}

	var some []Bar
	for i, b := range bars {
		if keep[i] && len(some) < maxBars {
			some = append(some, b)
		}
	}
	return some
}

// assignOrder numbers the bars by their position in the linearization order (history indices), and puts each
// linearization point as early as possible: not before the operation's call or the preceding point.
func (l *layout) assignOrder(order []int) {
	byOp := make(map[int]*positionedBar, len(l.bars))
	for i := range l.bars {
		byOp[l.bars[i].Op] = &l.bars[i]
	}

	at := 0
	for n, op := range order {
		// The order also lists operations that are not drawn.
		if d := byOp[op]; d != nil {
			at = max(at, d.from)
			d.ordinal = n + 1
			d.effectColumn = at
		}
	}
}

// column returns the position of time on the time axis: the number of distinct call and return times before it.
func (l *layout) column(time int64) int {
	n, _ := slices.BinarySearch(l.times, time)
	return n
}

// compareNames orders client names: non-numeric names alphabetically, followed by numeric names in numeric order.
func compareNames(a, b string) int {
	// A shorter number is smaller, and a non-numeric name has length 0.
	return cmp.Or(cmp.Compare(len(digits(a)), len(digits(b))), cmp.Compare(a, b))
}

// digits returns s if it consists only of digits, and "" otherwise.
func digits(s string) string {
	if strings.Trim(s, "0123456789") != "" {
		return ""
	}
	return s
}
