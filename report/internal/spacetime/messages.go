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
		if m.Class >= v.NumVisibleClasses || !v.overlaps(m.Sent, ended) {
			continue
		}

		y1, y2 := 10*v.memberY(m.From), 10*v.memberY(m.To)
		x1 := v.x10(m.Sent)
		x2 := v.x10(ended)
		if m.Status == Dropped {
			const stub = 80
			if x2 == x1 { // dropped at the sender: draw a short stub
				x2 = x1 + stub
				y2 = y1 + (y2-y1)/3
			}
			crosses.cross(x2, y2)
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
