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
	body := &markup.Writer{}
	rows := max(1, (len(l.times)+columnsPerRow-1)/columnsPerRow)
	y := 8
	for row := range rows {
		y = l.drawRow(body, row, y)
	}
	if l.omitted > 0 {
		body.Printf(`<text x="%d" y="%d" class="name">%d operations are not drawn</text>`, margin, y+4, l.omitted)
		y += 16
	}

	w.Printf(`<svg xmlns="http://www.w3.org/2000/svg" class="h" width="%d" height="%d" viewBox="0 0 %d %d" `+
		`role="img" aria-label="%s">`,
		width, y, width, y, l.summary())
	w.Style(style)
	w.Printf("<rect class=\"bg\" width=\"%d\" height=\"%d\"/>\n", width, y)
	w.Append(body)
	w.Printf("</svg>\n")
}

// summary returns the image's label for screen readers.
func (l *layout) summary() string {
	return fmt.Sprintf("history of %d operations of %d clients", len(l.bars)+l.omitted, len(l.clients))
}

// drawRow draws the given row of the wrapped time axis, y pixels from the top, and returns the y of the next row.
func (l *layout) drawRow(w *markup.Writer, row, y int) int {
	first, last := row*columnsPerRow, min((row+1)*columnsPerRow, len(l.times))
	here := l.lanes(first, last)
	top := y
	if len(l.bands) > 0 {
		top += bandHeight
	}
	height := laneHeight * len(here)

	for _, band := range l.bands {
		from, to := max(l.column(band.From), first), min(l.column(band.To)+1, last)
		if from < to {
			w.Printf(`<rect class="band" x="%d" y="%d" width="%d" height="%d"/>`+
				`<text class="fault" x="%d" y="%d">%s</text>`+"\n",
				l.x(from-first), y, l.columnWidth*(to-from), height+top-y, l.x(from-first)+3, y+12,
				truncate(band.Label, l.columnWidth*(to-from)/charWidth))
		}
	}

	for n, client := range here {
		centerY := top + laneHeight*n + laneHeight/2
		w.Printf(`<text class="name" x="6" y="%d">%s</text><line class="lane" x1="%d" x2="%d" y1="%d" y2="%d"/>`+"\n",
			centerY+4, truncate(client, 9), margin, l.x(max(1, last-first)), centerY, centerY)
		l.drawLane(w, client, first, last, centerY)
	}

	if first < len(l.times) {
		w.Printf(`<text class="time" x="%d" y="%d">%d</text>`+"\n", margin, top+height+10, l.times[first])
	}
	return top + height + rowGap
}

// x returns the x coordinate in pixels of a column of the time axis, counted from the start of its row.
func (l *layout) x(column int) int { return margin + l.columnWidth*column }

// lanes returns the clients with operations in the columns [first, last) of the time axis, or all clients if the
// history fits in one row.
func (l *layout) lanes(first, last int) []string {
	if len(l.times) <= columnsPerRow {
		return l.clients
	}
	return slices.DeleteFunc(slices.Clone(l.clients), func(client string) bool {
		return !slices.ContainsFunc(l.bars, func(d positionedBar) bool {
			return d.Client == client && d.appearsIn(first, last)
		})
	})
}

// appearsIn reports whether d is drawn in the row that covers the columns [first, last) of the time axis. An
// operation without a response is drawn only in the row of its call.
func (d *positionedBar) appearsIn(first, last int) bool {
	if d.open {
		return d.from >= first && d.from < last
	}
	return d.from < last && d.to >= first
}

// drawLane draws client's operations in the columns [first, last) of the time axis, centered vertically on centerY.
func (l *layout) drawLane(w *markup.Writer, client string, first, last, centerY int) {
	var here []*positionedBar
	for i := range l.bars {
		if d := &l.bars[i]; d.Client == client && d.appearsIn(first, last) {
			here = append(here, d)
		}
	}

	for n, d := range here {
		labelEnd := last
		if n+1 < len(here) {
			labelEnd = here[n+1].from
		}
		l.drawBar(w, d, first, last, max(labelEnd, d.from+1), centerY)
	}
}

// drawBar draws the part of d in the columns [first, last) of the time axis, centered vertically on centerY. The
// label may extend to column labelEnd.
func (l *layout) drawBar(w *markup.Writer, d *positionedBar, first, last, labelEnd, centerY int) {
	from, to := max(d.from, first), min(d.to, last)
	if d.open {
		to = min(labelEnd, last)
	}
	left := l.x(from-first) + 1
	barWidth := max(l.columnWidth*(to-from), l.columnWidth/2) - 2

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

	if l.violation && !d.core {
		w.Printf(`<g class="dim">`)
	} else {
		w.Printf("<g>")
	}
	w.Printf(`<title>%s</title><rect class="%s" x="%d" y="%d" width="%d" height="%d" rx="3"/>`,
		d.title(), class, left, centerY-barHeight/2, barWidth, barHeight)

	room := (l.x(min(labelEnd, last)-first) - left - 4) / charWidth
	label := truncate(d.label(d.from < first), room)
	if utf8.RuneCountInString(label) >= minLabelChars {
		w.Printf(`<text x="%d" y="%d">%s</text>`, left+3, centerY+4, label)
	}

	if d.ordinal > 0 && d.effectColumn >= first && d.effectColumn < last {
		w.Printf(`<circle class="dot" cx="%d" cy="%d" r="2"/>`, l.x(d.effectColumn-first)+2, centerY-barHeight/2)
	}
	w.Printf("</g>\n")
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
