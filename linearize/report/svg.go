package report

import (
	_ "embed" // for the style sheet
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/linearize"
)

// Sizes in pixels.
const (
	margin         = 70 // space for the names of clients
	minColumnWidth = 21 // between consecutive times; wider in a short history
	maxColumnWidth = 120
	columnsPerRow  = 48 // distinct times before the time axis wraps
	laneHeight     = 24
	barHeight      = 18
	bandHeight     = 18 // space for the names of faults
	rowGap         = 26
	charWidth      = 7
	width          = margin + minColumnWidth*(columnsPerRow+1) + 10
	minLabelChars  = 3 // fewer characters are not worth showing
)

// style is the CSS that is embedded in the SVG, so that the image works without an HTML page. No information is
// conveyed by color alone.
//
//go:embed svg.css
var style string

// draw writes p to w as an <svg> element. Each client has a lane, and time runs from left to right, wrapping into rows.
// A numbered dot marks a linearization point, and a dashed bar an operation without a response. Contradicting
// operations are highlighted.
func (p *Picture) draw(w *markup.Writer) {
	l := p.layout()
	// Draw the rows first, because the <svg> element needs their total height.
	body := &markup.Writer{}
	rows := max(1, (len(l.times)+columnsPerRow-1)/columnsPerRow)
	y := 8
	for n := range rows {
		r := row{l, body, n * columnsPerRow, min((n+1)*columnsPerRow, len(l.times))}
		y = r.draw(y)
	}
	if l.omitted > 0 {
		body.Printf(`<text x="%d" y="%d" class="name">%d operations are not drawn</text>`, margin, y+4, l.omitted)
		y += 16
	}

	w.Printf(`<svg xmlns="http://www.w3.org/2000/svg" class="h" width="%d" height="%d" viewBox="0 0 %d %d" `+
		`role="img" aria-label="history of %d operations of %d clients">`,
		width, y, width, y, len(p.Bars), len(l.clients))
	w.Style(style)
	w.Printf("<rect class=\"bg\" width=\"%d\" height=\"%d\"/>\n", width, y)
	w.Append(body)
	w.Printf("</svg>\n")
}

// row draws the columns [first, last) of the wrapped time axis.
type row struct {
	*layout
	*markup.Writer
	first, last int
}

// draw draws the row y pixels from the top, and returns the y of the next row.
func (r *row) draw(y int) int {
	// Only clients with an operation in this row get a lane.
	clients := slices.DeleteFunc(slices.Clone(r.clients), func(client string) bool { return r.barsOf(client) == nil })
	top := y
	if len(r.bands) > 0 {
		top += bandHeight
	}
	bottom := top + laneHeight*len(clients)

	for _, band := range r.bands {
		left, right := r.x(r.column(band.From)), r.x(r.column(band.To)+1)
		// A band is the period of a fault. One that lies outside this row has no width.
		if left < right {
			r.Printf(`<rect class="band" x="%d" y="%d" width="%d" height="%d"/>`+
				`<text class="fault" x="%d" y="%d">%s</text>`+"\n",
				left, y, right-left, bottom-y, left+3, y+12, truncate(band.Label, (right-left)/charWidth))
		}
	}

	for n, client := range clients {
		r.drawLane(client, top+laneHeight*n+laneHeight/2)
	}

	if r.first < len(r.times) {
		r.Printf(`<text class="time" x="%d" y="%d">%d</text>`+"\n", margin, bottom+10, r.times[r.first])
	}
	return bottom + rowGap
}

// x returns the x coordinate in pixels of a column of the time axis. Columns outside the row are at its ends.
func (r *row) x(column int) int { return margin + r.columnWidth*max(0, min(column, r.last)-r.first) }

// barsOf returns client's operations in the row. One without a response is drawn only in the row of its call.
func (r *row) barsOf(client string) (bars []*positionedBar) {
	for i := range r.bars {
		if d := &r.bars[i]; d.Client == client && d.from < r.last && d.to >= r.first {
			bars = append(bars, d)
		}
	}
	return bars
}

// drawLane draws client's name and operations, centered vertically on centerY.
func (r *row) drawLane(client string, centerY int) {
	r.Printf(`<text class="name" x="6" y="%d">%s</text><line class="lane" x1="%d" x2="%d" y1="%d" y2="%d"/>`+"\n",
		centerY+4, truncate(client, 9), margin, r.x(r.last), centerY, centerY)

	bars := r.barsOf(client)
	for n, d := range bars {
		// A label may extend beyond its bar, up to the client's next one.
		labelEnd := r.last
		if n+1 < len(bars) {
			labelEnd = bars[n+1].from
		}
		r.drawBar(d, max(labelEnd, d.from+1), centerY)
	}
}

// drawBar draws the row's part of d, centered vertically on centerY. The label may extend to column labelEnd.
func (r *row) drawBar(d *positionedBar, labelEnd, centerY int) {
	to := d.to
	if d.open {
		// An operation without a response has no end, so its bar fills the available space.
		to = labelEnd
	}
	left := r.x(d.from) + 1
	barWidth := max(r.x(to)-r.x(d.from), r.columnWidth/2) - 2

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
		d.title(), class, left, centerY-barHeight/2, barWidth, barHeight)

	room := (r.x(labelEnd) - left - 4) / charWidth
	label := truncate(d.label(d.from < r.first), room)
	if utf8.RuneCountInString(label) >= minLabelChars {
		r.Printf(`<text x="%d" y="%d">%s</text>`, left+3, centerY+4, label)
	}

	// A dot marks the linearization point. ordinal is 0 if the operation has none.
	if d.ordinal > 0 && d.effectColumn >= r.first && d.effectColumn < r.last {
		r.Printf(`<circle class="dot" cx="%d" cy="%d" r="2"/>`, r.x(d.effectColumn)+2, centerY-barHeight/2)
	}
	r.Printf("</g>\n")
}

// label returns the text on the bar: the operation's position in the linearization and its description. If the bar is
// continued from the previous row, an ellipsis replaces the position.
func (d *positionedBar) label(continued bool) string {
	sign := ""
	if d.core {
		sign = "✗ "
	}
	if continued {
		return sign + "…" + d.Description
	}
	if d.ordinal > 0 {
		return fmt.Sprintf("%s%d·%s", sign, d.ordinal, d.Description)
	}
	return sign + d.Description
}

// title returns the bar's tooltip, which describes the operation in full.
func (d *positionedBar) title() string {
	until := fmt.Sprintf("%d to %d", d.Call, d.Return)
	if d.open {
		until = fmt.Sprintf("%d on, without a response", d.Call)
	}
	effect := ""
	if d.ordinal > 0 {
		effect = fmt.Sprintf("\nplace %d in the linearization order", d.ordinal)
	}
	return fmt.Sprintf("operation %d of client %s, %s\n%s%s", d.Op, d.Client, until, d.Description, effect)
}

// truncate truncates text to n characters, including an ellipsis.
func truncate(s string, n int) string {
	if utf8.RuneCountInString(s) <= n {
		return s
	}
	if n <= 1 {
		return ""
	}
	return string([]rune(s)[:n-1]) + "…"
}
