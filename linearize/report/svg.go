package report

import (
	_ "embed" // for the style sheet
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/linearize"
)

// Sizes in pixels.
const (
	margin        = 70 // space for the names of clients
	step          = 21 // between two ranks, more if there are few
	maxStep       = 120
	perRow        = 48 // ranks in a row of the picture
	laneHeight    = 24
	barHeight     = 18
	bandHeight    = 18 // space for the names of faults
	rowGap        = 26
	charWidth     = 7
	width         = margin + step*(perRow+1) + 10
	minLabelChars = 3 // fewer characters are not worth showing
)

// style is part of the SVG, which is also written without a page. No information is conveyed by colour alone.
//
//go:embed svg.css
var style string

// SVG draws the picture. There is a lane for each client, and time runs from left to right
// and from row to row. A dot with a number is the place in the linearization order. A dashed
// bar without an end has no response. The operations of a contradiction are highlighted. SVG
// returns the first error of out.
func (p *Picture) SVG(out io.Writer) error {
	w := &markup.Writer{}
	p.draw(w)
	_, err := w.WriteTo(out)
	return err
}

func (p *Picture) draw(w *markup.Writer) {
	l := p.layout()
	body := &markup.Writer{}
	rows := max(1, (len(l.times)+perRow-1)/perRow)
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

func (l *layout) summary() string {
	return fmt.Sprintf("history of %d operations of %d clients", len(l.bars)+l.omitted, len(l.clients))
}

// drawRow draws one row at y, and returns the y of the next one.
func (l *layout) drawRow(w *markup.Writer, row, y int) int {
	first, last := row*perRow, min((row+1)*perRow, len(l.times))
	here := l.lanes(first, last)
	top := y
	if len(l.bands) > 0 {
		top += bandHeight
	}
	height := laneHeight * len(here)
	for _, band := range l.bands {
		from, to := max(l.rank(band.From), first), min(l.rank(band.To)+1, last)
		if from < to {
			w.Printf(`<rect class="band" x="%d" y="%d" width="%d" height="%d"/>`+
				`<text class="fault" x="%d" y="%d">%s</text>`+"\n",
				l.x(from-first), y, l.step*(to-from), height+top-y, l.x(from-first)+3, y+12,
				truncate(band.Label, l.step*(to-from)/charWidth))
		}
	}
	for n, client := range here {
		middle := top + laneHeight*n + laneHeight/2
		w.Printf(`<text class="name" x="6" y="%d">%s</text><line class="lane" x1="%d" x2="%d" y1="%d" y2="%d"/>`+"\n",
			middle+4, truncate(client, 9), margin, l.x(max(1, last-first)), middle, middle)
		l.drawLane(w, client, first, last, middle)
	}
	if first < len(l.times) {
		w.Printf(`<text class="time" x="%d" y="%d">%d</text>`+"\n", margin, top+height+10, l.times[first])
	}
	return top + height + rowGap
}

// x returns the position of a rank in its row.
func (l *layout) x(rank int) int { return margin + l.step*rank }

// lanes returns the clients with operations in a row. In a short history it returns all.
func (l *layout) lanes(first, last int) []string {
	if len(l.times) <= perRow {
		return l.clients
	}
	return slices.DeleteFunc(slices.Clone(l.clients), func(client string) bool {
		return !slices.ContainsFunc(l.bars, func(d placedBar) bool {
			return d.Client == client && d.appearsIn(first, last)
		})
	})
}

// appearsIn reports whether a bar appears in a row. One without a response appears only in its
// first row.
func (d *placedBar) appearsIn(first, last int) bool {
	if d.open {
		return d.from >= first && d.from < last
	}
	return d.from < last && d.to >= first
}

// drawLane draws a client's bars.
func (l *layout) drawLane(w *markup.Writer, client string, first, last, middle int) {
	var here []*placedBar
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
		l.drawBar(w, d, first, last, max(labelEnd, d.from+1), middle)
	}
}

// drawBar draws one bar. Its label may extend to the rank labelEnd.
func (l *layout) drawBar(w *markup.Writer, d *placedBar, first, last, labelEnd, middle int) {
	from, to := max(d.from, first), min(d.to, last)
	if d.open {
		to = min(labelEnd, last)
	}
	left, barWidth := l.x(from-first)+1, max(l.step*(to-from), l.step/2)-2
	class := "bar"
	switch d.Outcome {
	case linearize.Unknown:
		class = "open"
	case linearize.Refused:
		class = "refused"
	case linearize.Answered:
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
		d.title(), class, left, middle-barHeight/2, barWidth, barHeight)
	room := (l.x(min(labelEnd, last)-first) - left - 4) / charWidth
	label := truncate(d.label(d.from < first), room)
	if utf8.RuneCountInString(label) >= minLabelChars {
		w.Printf(`<text x="%d" y="%d">%s</text>`, left+3, middle+4, label)
	}
	if d.effect > 0 && d.at >= first && d.at < last {
		w.Printf(`<circle class="dot" cx="%d" cy="%d" r="2"/>`, l.x(d.at-first)+2, middle-barHeight/2)
	}
	w.Printf("</g>\n")
}

// label returns the place in the linearization order and the description. A bar that continues
// from the previous row gets dots.
func (d *placedBar) label(continued bool) string {
	sign := ""
	if d.core {
		sign = "✗ "
	}
	if continued {
		return sign + "…" + d.Description
	}
	if d.effect > 0 {
		return fmt.Sprintf("%s%d·%s", sign, d.effect, d.Description)
	}
	return sign + d.Description
}

func (d *placedBar) title() string {
	until := fmt.Sprintf("%d to %d", d.Call, d.Return)
	if d.open {
		until = fmt.Sprintf("%d on, without a response", d.Call)
	}
	effect := ""
	if d.effect > 0 {
		effect = fmt.Sprintf("\nplace %d in the linearization order", d.effect)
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
