// Package report writes the verdict of a linearizability check as a self-contained HTML page. Use [Model] after
// [linearize.CheckModel], and [HTML] for any other [linearize.Explanation].
//
// The page draws the history with one row of bars per client, marking the linearization order, contradictions, and
// faults (as shaded bands). It stays readable for up to a thousand operations.
package report

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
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
	// from and to are the ends of the bar on the time axis. The label fits between them, in the row of from.
	from, to int
	label    string
	// core is set if the operation is among those that prove a linearizability violation.
	core bool
	// ordinal is the operation's 1-based position in the linearization, or 0 if it has none. effect is the position of
	// its linearization point.
	ordinal, effect int
}

// event is the call or the return of an operation, at position x of the time axis.
type event struct {
	time int64
	// isReturn is 1 for a return. At equal times calls come first, because such operations count as concurrent.
	isReturn int
	bar      *positionedBar
	x        int
}

// layout holds the geometry of a Picture. The time axis is one long strip, measured in pixels, which is cut into rows
// of rowWidth. Calls and returns follow each other on it as closely as the labels allow, however much time has passed.
type layout struct {
	bars []positionedBar
	// clients holds the client names in the order in which their lanes are drawn, top to bottom.
	clients []string
	events  []event
	bands   []history.Band
	// omitted is the number of operations that are not drawn.
	omitted   int
	violation bool
	// margin is the width of the clients' names, and length that of the whole strip.
	margin, length int
}

// layout selects the operations to draw and computes their positions.
func (p *Picture) layout() *layout {
	bars := p.visibleBars()
	l := &layout{violation: len(p.Core) > 0, omitted: len(p.Bars) - len(bars), bars: make([]positionedBar, len(bars))}

	byOp := map[int]*positionedBar{}
	for i, b := range bars {
		d := &l.bars[i]
		*d = positionedBar{Bar: b, core: slices.Contains(p.Core, b.Op)}
		byOp[b.Op] = d

		l.events = append(l.events, event{time: b.Call, bar: d})
		if b.Outcome != linearize.Unknown {
			l.events = append(l.events, event{time: b.Return, isReturn: 1, bar: d})
		}
		if !slices.Contains(l.clients, b.Client) {
			l.clients = append(l.clients, b.Client)
			l.margin = max(l.margin, textWidth(fit(b.Client))+charWidth)
		}
	}
	slices.SortStableFunc(l.clients, compareNames)

	// The order also lists operations that are not drawn.
	var ordered []*positionedBar
	for n, op := range p.Order {
		if d := byOp[op]; d != nil {
			d.ordinal = n + 1
			ordered = append(ordered, d)
		}
	}
	l.placeEvents()

	// A linearization point is as early as possible: not before the operation's call or the preceding point.
	at := 0
	for _, d := range ordered {
		at = max(at, d.from)
		d.effect = at
	}

	for _, b := range p.Bands {
		if len(bars) > 0 && b.To >= l.events[0].time && b.From <= l.events[len(l.events)-1].time {
			l.bands = append(l.bands, b)
		}
	}
	return l
}

// placeEvents gives the calls and returns their positions, in order of time, and labels the bars.
func (l *layout) placeEvents() {
	slices.SortStableFunc(l.events, func(a, b event) int {
		return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.isReturn, b.isReturn))
	})

	x := 0
	labelEnd := map[string]int{} // by client
	for i := range l.events {
		e := &l.events[i]
		d := e.bar
		if e.isReturn == 1 {
			x = max(x, d.to)
			d.to = x
		} else {
			d.label = d.formatLabel()
			width := textWidth(d.label)
			x = max(x, labelEnd[d.Client])
			if x%rowWidth+width > rowWidth { // a label is never split
				x += rowWidth - x%rowWidth
			}
			// Without a response, the bar stays as wide as its label.
			d.from = x
			d.to = x + width
			labelEnd[d.Client] = d.to + eventGap
		}

		e.x = x
		x += eventGap
		l.length = max(l.length, d.to, x)
	}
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
	var some []Bar
	next := 0 // the bars before this one have been kept or skipped
	for i, b := range bars {
		if slices.Contains(p.Core, b.Op) {
			end := min(len(bars), i+contextBars)
			some = append(some, bars[max(next, i-contextBars):end]...)
			next = end
		}
	}
	return lists.First(some, maxBars)
}

// position returns the place on the time axis of the first event at or after time.
func (l *layout) position(time int64) int {
	if n := sort.Search(len(l.events), func(i int) bool { return l.events[i].time >= time }); n < len(l.events) {
		return l.events[n].x
	}
	return l.length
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
