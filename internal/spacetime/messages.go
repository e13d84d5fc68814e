package spacetime

import (
	"fmt"
	"slices"
)

// drawMessages draws messages as lines between the members' lanes. Messages of one style share an SVG path, so that
// thousands still give a small file. A lost message ends in a cross.
func (v *stripRenderer) drawMessages() {
	var paths [NumClasses]svgPath
	var crosses svgPath
	// Coordinates in this group are in tenths of a pixel.
	v.Printf(`<g transform="scale(.1)">`)
	for i := range v.Messages {
		m := &v.Messages[i]
		ended := m.Ended
		if m.Status == InFlight {
			ended = v.End
		}
		if !v.VisibleClasses[m.Class] || !v.overlaps(m.Sent, ended) {
			continue
		}

		y1, y2 := 10*v.memberY(m.From), 10*v.memberY(m.To)
		x1, x2 := v.x10(m.Sent), v.x10(ended)
		if m.Status == Dropped {
			const stub = 80
			if x2 == x1 { // dropped at the sender: draw a short stub
				x2 = x1 + stub
				y2 = y1 + (y2-y1)/3
			}
			crosses.cross(x2, y2)
		}

		// A message with a tooltip needs an element of its own.
		if m.Text != "" {
			v.drawMessage(m, x1, y1, x2, y2)
			continue
		}
		paths[m.Class].line(x1, y1, x2, y2)
	}

	// The most important class is drawn last, on top.
	for c, path := range slices.Backward(paths[:]) {
		if path.text != nil {
			v.Printf(`<path class="%s" d="%s"/>`, classStyle[c], string(path.text))
		}
	}
	if crosses.text != nil {
		v.Printf(`<path class="lost" d="%s"/>`, string(crosses.text))
	}
	v.Printf("</g>\n")
}

// drawMessage draws a single message with an arrowhead. A wide invisible line makes its tooltip easy to reach.
// Coordinates are in tenths of a pixel.
func (v *stripRenderer) drawMessage(m *Message, x1, y1, x2, y2 int) {
	edge := 10 * barHeight / 2 // from the middle of a bar to its edge
	if y2 < y1 {
		edge = -edge
	}
	y1 += edge
	if m.Status != Dropped {
		y2 -= edge
	}

	var p svgPath
	p.line(x1, y1, x2, y2)
	if m.Status == Delivered {
		p.arrowhead(x1, y1, x2, y2)
	}
	v.Printf(`<g><title>%s</title><line x1="%d" y1="%d" x2="%d" y2="%d" stroke="transparent" stroke-width="120"/>`+
		`<path class="%s" d="%s"/></g>`+"\n",
		m.Text, x1, y1, x2, y2, classStyle[m.Class], string(p.text))
}

// svgPath is the data of an SVG path.
type svgPath struct{ text []byte }

// line appends a straight line from (x1, y1) to (x2, y2).
func (p *svgPath) line(x1, y1, x2, y2 int) {
	p.text = fmt.Appendf(p.text, "M%d %dL%d %d", x1, y1, x2, y2)
}

// cross appends an × centered at (x, y).
func (p *svgPath) cross(x, y int) {
	const arm = 30
	p.text = fmt.Appendf(p.text, "M%d %dl%d %dm0 -%dl-%d %d", x-arm, y-arm, 2*arm, 2*arm, 2*arm, 2*arm, 2*arm)
}

// arrowhead appends an arrowhead at the end (x2, y2) of a line from (x1, y1). Its size is approximate, to avoid
// floating point.
func (p *svgPath) arrowhead(x1, y1, x2, y2 int) {
	dx, dy := x2-x1, y2-y1
	long, short := max(abs(dx), abs(dy)), min(abs(dx), abs(dy))
	// This approximates the Euclidean length.
	length := max(long+short/2, 1)

	const size = 80
	// (bx, by) is the middle of the head's base, and wx and wy are the offsets to its corners.
	bx, by := x2-dx*size/length, y2-dy*size/length
	wx, wy := dy*size/length/2, dx*size/length/2
	p.text = fmt.Appendf(p.text, "M%d %dL%d %dL%d %d", bx+wx, by-wy, x2, y2, bx-wx, by+wy)
}

func abs(n int) int { return max(n, -n) }
