package report

import (
	_ "embed" // for the style sheet
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// Sizes in pixels.
const (
	rowWidth   = 1020
	eventGap   = 8 // between consecutive calls and returns
	laneHeight = 24
	barHeight  = 18
	bandHeight = 16 // space for the name of a fault
	rowGap     = 26
	charWidth  = 7
)

// style is the CSS that is embedded in the SVG, so that the image works without an HTML page. No information is
// conveyed by color alone.
//
//go:embed svg.css
var style string

// draw writes p to w as an <svg> element. Each client has a lane, and time runs from left to right, wrapping into rows.
// A dot marks a linearization point, and a dashed bar an operation without a response. Contradicting
// operations are highlighted.
func (p *Picture) draw(w *markup.Writer) {
	l := p.layout()
	// Draw the rows first, because the <svg> element needs their total height.
	body := &markup.Writer{}
	y := 8
	for first := 0; first < l.length; first += rowWidth {
		r := row{l, body, first, min(first+rowWidth, l.length)}
		y = r.draw(y)
	}
	if l.omitted > 0 {
		body.Printf(`<text x="%d" y="%d" class="name">%d operations are not drawn</text>`, l.margin, y+4, l.omitted)
		y += 16
	}

	width := l.margin + rowWidth + eventGap
	w.Printf(`<svg xmlns="http://www.w3.org/2000/svg" class="h" width="%d" height="%d" viewBox="0 0 %d %d" `+
		`role="img" aria-label="history of %d operations of %d clients">`,
		width, y, width, y, len(p.Bars), len(l.clients))
	w.Style(style)
	w.Printf("<rect class=\"bg\" width=\"%d\" height=\"%d\"/>\n", width, y)
	w.Append(body)
	w.Printf("</svg>\n")
}

// row draws the part [first, last) of the time axis.
type row struct {
	*layout
	*markup.Writer
	first, last int
}

// draw draws the row y pixels from the top, and returns the y of the next row.
func (r *row) draw(y int) int {
	// Only clients with an operation in this row get a lane.
	clients := lists.Without(r.clients, func(client string) bool { return r.barsOf(client) == nil })
	// Each band, which is the period of a fault, has a line for its name above the lanes.
	bands := lists.Without(r.bands, func(b history.Band) bool {
		return r.position(b.From) >= r.last || r.position(b.To) < r.first
	})
	top := y + bandHeight*len(bands)
	bottom := top + laneHeight*len(clients)

	for n, band := range bands {
		// Both edges lie in the gaps between events, so that a band touches only what happened during its fault.
		left := r.x(r.position(band.From) - 3*eventGap/4)
		right := r.x(r.position(max(band.To, band.To+1)) - eventGap/4)
		label := fit(band.Label)
		labelX := min(left, r.margin+rowWidth-textWidth(label))
		bandY := y + bandHeight*n
		r.Printf(`<rect class="band" x="%d" y="%d" width="%d" height="%d"/>`+
			`<text class="fault" x="%d" y="%d">%s</text>`+"\n",
			left, bandY, right-left, bottom-bandY, labelX+3, bandY+12, label)
	}

	for n, client := range clients {
		r.drawLane(client, top+laneHeight*n+laneHeight/2)
	}

	// A rank would be mistaken for one of the file's own times.
	if n := slices.IndexFunc(r.events, func(e event) bool { return e.x >= r.first }); n >= 0 && r.bars[0].Times == "" {
		r.Printf(`<text class="time" x="%d" y="%d">time %d →</text>`+"\n", r.margin, bottom+10, r.events[n].time)
	}
	return bottom + rowGap
}

// x returns the x coordinate of a position on the time axis. Positions outside the row are at its ends.
func (r *row) x(position int) int { return r.margin + max(0, min(position, r.last)-r.first) }

// barsOf returns client's operations in the row.
func (r *row) barsOf(client string) (bars []*positionedBar) {
	for i := range r.bars {
		if d := &r.bars[i]; d.Client == client && d.from < r.last && d.to > r.first {
			bars = append(bars, d)
		}
	}
	return bars
}

// drawLane draws client's name and operations, centered vertically on centerY.
func (r *row) drawLane(client string, centerY int) {
	r.Printf(`<text class="name" x="6" y="%d">%s</text><line class="lane" x1="%d" x2="%d" y1="%d" y2="%d"/>`+"\n",
		centerY+4, fit(client), r.margin, r.x(r.last), centerY, centerY)
	for _, d := range r.barsOf(client) {
		r.drawBar(d, centerY)
	}
}

// drawBar draws the row's part of d, centered vertically on centerY.
func (r *row) drawBar(d *positionedBar, centerY int) {
	left := r.x(d.from)
	class := "bar"
	switch d.Outcome {
	case linearize.Unknown:
		class = "open"
	case linearize.Refused:
		class = "refused"
	case linearize.Completed:
	}
	if d.core {
		class += " core"
	}

	// In a violation, dim everything but the core: the operations that contradict each other.
	if r.violation && !d.core {
		r.Printf(`<g class="dim">`)
	} else {
		r.Printf("<g>")
	}
	r.Printf(`<title>%s</title><rect class="%s" x="%d" y="%d" width="%d" height="%d" rx="3"/>`,
		d.title(), class, left, centerY-barHeight/2, r.x(d.to)-left, barHeight)

	if d.from >= r.first { // otherwise the bar continues from an earlier row
		r.Printf(`<text x="%d" y="%d">%s</text>`, left+3, centerY+4, d.label)
	}

	// A dot marks the linearization point. ordinal is 0 if the operation has none.
	if d.ordinal > 0 && d.effect >= r.first && d.effect < r.last {
		r.Printf(`<circle class="dot" cx="%d" cy="%d" r="2"/>`, r.x(d.effect)+2, centerY-barHeight/2)
	}
	r.Printf("</g>\n")
}

// formatLabel returns the text on the bar: the operation's number, as in the explanation, and its description.
func (d *positionedBar) formatLabel() string {
	label := fmt.Sprintf("%d·%s", d.Op, d.Description)
	if d.core && d.Outcome != linearize.Unknown {
		label = "✗ " + label
	}
	return fit(label)
}

// title returns the bar's tooltip, which describes the operation in full.
func (d *positionedBar) title() string {
	until := fmt.Sprintf("%d to %d", d.Call, d.Return)
	if d.Outcome == linearize.Unknown {
		until = fmt.Sprintf("%d on, without a response", d.Call)
	}
	if d.Times != "" {
		until = d.Times
	}
	effect := ""
	if d.ordinal > 0 {
		effect = fmt.Sprintf("\nplace %d in the linearization order", d.ordinal)
	}
	return fmt.Sprintf("operation %d of client %s, %s\n%s%s", d.Op, d.Client, until, d.Description, effect)
}

// textWidth returns the width of s with some space around it.
func textWidth(s string) int { return charWidth * (utf8.RuneCountInString(s) + 1) }

// fit shortens s if it is wider than a whole row.
func fit(s string) string {
	if textWidth(s) <= rowWidth {
		return s
	}
	return string([]rune(s)[:rowWidth/charWidth-2]) + "…"
}
