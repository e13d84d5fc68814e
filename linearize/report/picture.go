// Package report draws histories as SVG, readable up to a thousand operations: one row of
// bars for each client, the linearization order, contradictions, and faults as bands. It also
// writes HTML pages about verdicts.
package report

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// Bar is an operation to draw.
type Bar struct {
	// Op is the operation's index in the history.
	Op int
	// Client is the name of the client.
	Client       string
	Call, Return int64
	Outcome      linearize.Outcome
	// Description is the formatted request and response.
	Description string
}

// Picture is a history to draw.
type Picture struct {
	Bars  []Bar
	Bands []history.Band
	// Order is the linearization, as indexes of operations. For a violation it is the longest one found.
	Order []int
	// Core are the operations that contradict each other.
	Core []int
}

// maxBars limits the operations that are drawn. Of a longer history, those around the core are drawn, or else the
// first.
const maxBars = 1000

// contextBars is the number of operations that are drawn before and after each one of a core.
const contextBars = 60

// placedBar is a bar with its place in the picture.
type placedBar struct {
	Bar
	// from and to are the ranks of its call and return among all times. An open bar has no
	// return.
	from, to int
	open     bool
	core     bool
	// effect is the place in the linearization order, from 1, or 0 if it has none. at is the
	// rank after which it takes effect.
	effect, at int
}

// layout is a picture whose time axis counts ranks: two consecutive times are one step
// apart, however much time passed between them.
type layout struct {
	bars []placedBar
	// clients in the order of their lanes.
	clients []string
	times   []int64
	bands   []history.Band
	// omitted is the number of operations that are not drawn.
	omitted   int
	violation bool
	// step is the width of a rank in pixels.
	step int
}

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
	l.step = max(step, min(maxStep, step*perRow/(len(l.times)+1)))
	slices.SortStableFunc(l.clients, compareNames)
	for _, b := range bars {
		d := placedBar{
			Bar: b, from: l.rank(b.Call), core: slices.Contains(p.Core, b.Op), open: b.Outcome == linearize.Unknown,
		}
		d.to = len(l.times)
		if !d.open {
			d.to = l.rank(b.Return)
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

// visibleBars returns the bars to draw, in the order of their calls.
func (p *Picture) visibleBars() []Bar {
	bars := slices.Clone(p.Bars)
	slices.SortStableFunc(bars, func(a, b Bar) int { return cmp.Compare(a.Call, b.Call) })
	if len(bars) <= maxBars {
		return bars
	}
	if len(p.Core) == 0 {
		return bars[:maxBars]
	}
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

// assignOrder gives bars their places in the linearization order. Each takes effect as early as
// possible: after its own call and after those before it.
func (l *layout) assignOrder(order []int) {
	byOp := make(map[int]*placedBar, len(l.bars))
	for i := range l.bars {
		byOp[l.bars[i].Op] = &l.bars[i]
	}
	at := 0
	for n, op := range order {
		if d := byOp[op]; d != nil {
			at = max(at, d.from)
			d.effect, d.at = n+1, at
		}
	}
}

// rank returns the number of times before the given one.
func (l *layout) rank(time int64) int {
	n, _ := slices.BinarySearch(l.times, time)
	return n
}

// compareNames orders names that are numbers by their value.
func compareNames(a, b string) int {
	return cmp.Or(cmp.Compare(len(digits(a)), len(digits(b))), cmp.Compare(a, b))
}

func digits(s string) string {
	for _, r := range s {
		if r < '0' || r > '9' {
			return ""
		}
	}
	return s
}
