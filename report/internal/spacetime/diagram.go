package spacetime

import (
	_ "embed" // for the style sheet
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
)

// Diagram is the input for a space-time diagram of a run.
type Diagram struct {
	// End is the virtual time at which the run ends.
	End        time.Duration
	Members    []Member
	Spans      []Span
	Messages   []Message
	Bands      []Band
	Marks      []Mark
	Operations []Operation
	// Clients are the names of the clients, in the order of their lanes.
	Clients []string
	// NumVisibleClasses says how many of the classes of messages to draw, starting with the most important one.
	NumVisibleClasses Class
	// HideOperationText draws client operations as bars without labels or tooltips.
	HideOperationText bool
}

// Sizes in pixels.
const (
	stripWidth = 960
	// memberHeight is the height of a member's lane, and clientHeight that of a client's.
	memberHeight = 34
	clientHeight = 20
	barHeight    = 15
	rowHeight    = 15
	axisHeight   = 18
	charWidth    = 7
	// maxRows limits the rows of fault labels, and maxLanes the client lanes, in one SVG strip of the diagram.
	maxRows  = 4
	maxLanes = 16
)

// stripRenderer renders one time range of a space-time diagram as an SVG image (strip).
type stripRenderer struct {
	*Diagram
	*markup.Writer
	from, to time.Duration
	// top is the y coordinate at which the members' lanes begin, and bottom the y coordinate at which they end.
	top, bottom int
	lanes       []string
	labels      []label
}

// label is the caption of a fault, with the fault's horizontal extent. It is drawn above the members' timelines.
type label struct {
	x, until, row int
	text          string
}

// Draw writes the time range from..to of the diagram to out as SVG, with a column of lane names that stays visible
// while scrolling.
func (p *Diagram) Draw(out *markup.Writer, from, to time.Duration) {
	v := &stripRenderer{Diagram: p, Writer: &markup.Writer{}, from: from, to: to}
	for _, client := range p.Clients {
		if len(v.lanes) < maxLanes && v.operationsOf(client) != nil {
			v.lanes = append(v.lanes, client)
		}
	}
	rows := v.layoutLabels()
	v.top = rows*rowHeight + 6
	v.bottom = v.top + len(p.Members)*memberHeight
	height := v.bottom + len(v.lanes)*clientHeight + axisHeight

	// Later layers cover earlier ones.
	v.drawBands()
	v.drawAxis(height)
	v.drawMembers()
	v.drawMessages()
	v.drawStateLabels()
	v.drawMarks()
	v.drawClients()

	out.Printf(`<div class="strip"><svg class="names" width="64" height="%d" viewBox="0 0 64 %d" aria-hidden="true">`,
		height, height)
	for i, m := range p.Members {
		out.Printf(`<text x="4" y="%d">%s</text>`, v.laneY(i)+4, m.Name)
	}
	for i, name := range v.lanes {
		out.Printf(`<text x="4" y="%d">%s</text>`, v.bottom+i*clientHeight+barHeight-3, markup.Clip(name, 8))
	}

	out.Printf(`</svg><svg class="lanes" width="%d" height="%d" viewBox="0 0 %d %d" role="img" `+
		`aria-label="from %s to %s">`,
		stripWidth, height, stripWidth, height, FormatTime(from), FormatTime(to))
	out.Append(v.Writer)
	out.Printf("</svg></div>\n")
}

// x returns the x coordinate of time t in pixels.
func (v *stripRenderer) x(t time.Duration) int { return v.x10(t) / 10 }

// x10 returns the x coordinate of time t in tenths of a pixel.
func (v *stripRenderer) x10(t time.Duration) int {
	return int((t - v.from) * 10 * stripWidth / (v.to - v.from))
}

// clampedX returns the x coordinate of time t, clamped to the time range being drawn.
func (v *stripRenderer) clampedX(t time.Duration) int { return v.x(min(max(t, v.from), v.to)) }

// overlaps reports whether the period from..to overlaps the time range being drawn.
func (v *stripRenderer) overlaps(from, to time.Duration) bool { return from < v.to && to >= v.from }

// laneY returns the y coordinate of the middle of the i-th member's lane.
func (v *stripRenderer) laneY(i int) int { return v.top + i*memberHeight + memberHeight/2 }

// memberY returns the y coordinate of the middle of member id's lane.
func (v *stripRenderer) memberY(id int) int { return v.laneY(v.laneIndex(id)) }

// laneIndex returns the number of a member's lane, or -1 if it has none.
func (v *stripRenderer) laneIndex(id int) int {
	return slices.IndexFunc(v.Members, func(m Member) bool { return m.ID == id })
}

// operationsOf returns client's operations in the time range being drawn.
func (v *stripRenderer) operationsOf(client string) (list []*Operation) {
	for i := range v.Operations {
		if o := &v.Operations[i]; o.Client == client && v.overlaps(o.From, o.To) {
			list = append(list, o)
		}
	}
	return list
}

// layoutLabels places the captions of cluster-wide faults and events in rows, so that they don't overlap. It returns
// the number of rows used.
func (v *stripRenderer) layoutLabels() (rows int) {
	// free holds the x coordinate from which each row is free. A caption that fits in no row is omitted.
	free := make([]int, maxRows)
	add := func(x, until int, text string) {
		for row := range free {
			if free[row] <= x {
				free[row] = max(until, x+charWidth*(len([]rune(text))+2))
				rows = max(rows, row+1)
				v.labels = append(v.labels, label{x, until, row, text})
				return
			}
		}
	}

	for _, b := range v.Bands {
		if v.overlaps(b.From, b.To) {
			add(v.clampedX(b.From), v.clampedX(min(b.To, v.End)), b.Text)
		}
	}
	for _, m := range v.Marks {
		// A mark without a lane concerns the whole cluster.
		if v.laneIndex(m.Member) < 0 && v.contains(m.At) && !v.beginsBand(m) {
			x := v.clampedX(m.At)
			add(x, x, m.Text)
		}
	}
	return rows
}

// contains reports whether t is in the time range being drawn.
func (v *stripRenderer) contains(t time.Duration) bool { return t >= v.from && t < v.to }

// beginsBand reports whether the event m is the start of a fault that is already drawn as a shaded period (Band).
func (v *stripRenderer) beginsBand(m Mark) bool {
	return slices.ContainsFunc(v.Bands, func(b Band) bool { return b.From == m.At && b.Text == m.Text })
}

// drawBands draws partitions as bands across all members, and other cluster-wide faults as lines, with their labels.
func (v *stripRenderer) drawBands() {
	for _, l := range v.labels {
		y := l.row * rowHeight
		room := stripWidth
		if l.until > l.x {
			room = max(l.until-l.x, 60)
			v.Printf(`<rect class="band" x="%d" y="%d" width="%d" height="%d"/>`, l.x, y, l.until-l.x, v.bottom-y)
		} else {
			v.Printf(`<line class="moment" x1="%d" x2="%d" y1="%d" y2="%d"/>`, l.x, l.x, y, v.bottom)
		}

		x := l.x + 3
		anchor := "start"
		if stripWidth-l.x < charWidth*len([]rune(markup.Clip(l.text, room/charWidth))) {
			// The caption would cross the right edge, so it goes to the left.
			x = l.x - 3
			anchor = "end"
		}
		v.Printf(`<text class="fault" x="%d" y="%d" text-anchor="%s">%s<title>%s</title></text>`,
			x, y+11, anchor, markup.Clip(l.text, max(room, 200)/charWidth), l.text)
	}
}

// drawAxis draws the time axis.
func (v *stripRenderer) drawAxis(height int) {
	step := tickInterval(v.to - v.from)
	// The first tick is v.from, rounded up to a multiple of step.
	for t := (v.from + step - 1) / step * step; t < v.to; t += step {
		x := v.x(t)
		v.Printf(`<line class="tick" x1="%d" x2="%d" y1="%d" y2="%d"/>`, x, x, v.top, height-axisHeight+4)
		if x < stripWidth-charWidth*len("0.000 s") {
			v.Printf(`<text class="time" x="%d" y="%d">%s</text>`, x+2, height-4, FormatTime(t))
		}
	}
}

// tickInterval returns a round distance between axis ticks that divides total into four to ten parts.
func tickInterval(total time.Duration) time.Duration {
	for step := time.Microsecond; ; step *= 10 {
		for _, k := range []time.Duration{1, 2, 5} {
			if k*step*10 >= total {
				return k * step
			}
		}
	}
}

// drawMembers draws each member's lane, with a colored bar for each period in one role and term.
func (v *stripRenderer) drawMembers() {
	for i := range v.Members {
		v.Printf(`<line class="lane" x1="0" x2="%d" y1="%d" y2="%d"/>`, v.clampedX(v.End), v.laneY(i), v.laneY(i))
	}

	for _, s := range v.Spans {
		if !v.overlaps(s.From, s.To) || s.From == s.To {
			continue
		}

		from := v.clampedX(s.From)
		to := v.clampedX(min(s.To, v.End))
		height := barHeight
		if s.State == Follower {
			height = barHeight / 3
		}
		v.Printf(`<rect class="s%d" x="%d" y="%d" width="%d" height="%d"><title>%s %s in term %d, from %s</title>`+
			`</rect>`+"\n",
			int(s.State), from, v.memberY(s.Member)-height/2, max(to-from, 1), height,
			v.Members[v.laneIndex(s.Member)].Name, s.State, int(s.Term), FormatTime(s.From))
	}
}

// drawStateLabels writes each member's role and term on its timeline, in front of the message lines.
func (v *stripRenderer) drawStateLabels() {
	for _, s := range v.Spans {
		if !v.overlaps(s.From, s.To) {
			continue
		}

		from := v.clampedX(s.From)
		to := v.clampedX(min(s.To, v.End))
		y := v.memberY(s.Member) + 4
		text := fmt.Sprintf("%s · term %d", s.State, s.Term)
		if s.State == Follower {
			text = fmt.Sprintf("term %d", s.Term)
			// A follower's bar is thin, so its label goes above it.
			y -= 8
		}

		if len([]rune(text))*charWidth < to-from {
			v.Printf(`<text class="t%d" x="%d" y="%d">%s</text>`, int(s.State), from+4, y, text)
		}
	}
}

// drawMarks draws the symbols of instantaneous events, such as crashes, on the members' lanes.
func (v *stripRenderer) drawMarks() {
	for _, m := range v.Marks {
		if m.Sign != "" && v.laneIndex(m.Member) >= 0 && v.contains(m.At) {
			v.Printf(`<text class="sign" x="%d" y="%d">%s<title>%s, %s</title></text>`,
				v.x(m.At), v.memberY(m.Member)+5, m.Sign, FormatTime(m.At), m.Text)
		}
	}
}

// drawClients draws a lane for each client, with its operations as bars.
func (v *stripRenderer) drawClients() {
	for lane, name := range v.lanes {
		y := v.bottom + lane*clientHeight
		v.Printf(`<line class="lane" x1="0" x2="%d" y1="%d" y2="%d"/>`, v.clampedX(v.End), y+barHeight/2, y+barHeight/2)

		here := v.operationsOf(name)
		for i, o := range here {
			labelEnd := stripWidth
			if i+1 < len(here) {
				labelEnd = v.clampedX(here[i+1].From)
			}
			v.drawOperation(o, y, labelEnd)
		}
	}
}

// drawOperation draws o as a bar from its call to its return, at height y. Its label may extend to the x coordinate
// labelEnd.
func (v *stripRenderer) drawOperation(o *Operation, y, labelEnd int) {
	from, to := v.clampedX(o.From), v.clampedX(o.To)
	class := o.Class
	if o.Conflict {
		class += " conflict"
	}
	if v.HideOperationText {
		v.Printf(`<rect class="%s" x="%d" y="%d" width="%d" height="%d"/>`, class, from, y, max(to-from, 2), barHeight)
		return
	}

	v.Printf(`<g><title>%s</title><rect class="%s" x="%d" y="%d" width="%d" height="%d" rx="2"/>`,
		o.title(), class, from, y, max(to-from, 2), barHeight)
	if room := (max(labelEnd, to) - from - 6) / charWidth; room > 2 {
		v.Printf(`<text x="%d" y="%d">%s</text>`, from+3, y+barHeight-4, markup.Clip(o.label(), room-1))
	}
	// A dot marks the linearization point. Place is 0 if there is none.
	if o.Place > 0 && v.contains(o.At) {
		v.Printf(`<circle r="2" cx="%d" cy="%d"/>`, v.x(o.At), y)
	}
	v.Printf("</g>\n")
}

// FormatTime formats a time in seconds, with three decimals, or six if needed.
func FormatTime(t time.Duration) string {
	text := fmt.Sprintf("%d.%03d", t/time.Second, t%time.Second/time.Millisecond)
	if rest := t % time.Millisecond; rest != 0 {
		text += fmt.Sprintf("%03d", rest/time.Microsecond)
	}
	return text + " s"
}

// StateLegend writes an HTML legend for the colors of member states, such as leader and down.
func StateLegend(w *markup.Writer) {
	for _, s := range []State{Leader, Follower, Candidate, Down} {
		w.Printf(`<span><svg class="key"><rect class="s%d" width="26" height="12"/></svg>%s</span>`, int(s), s)
	}
}

// MessageLegend writes an HTML legend for the line styles of messages.
func MessageLegend(w *markup.Writer) {
	for c := range NumClasses {
		w.Printf(`<span><svg class="key" viewBox="0 0 260 120"><path class="%s" d="M10 110L250 10"/>`+
			`</svg>%s</span>`, classStyle[c], c)
	}
	w.Printf(`<span><svg class="key" viewBox="0 0 260 120"><path class="lost" d="M100 30l60 60m0 -60l-60 60"/>` +
		`</svg>dropped</span>`)
}

// Style is the style sheet of diagrams, for markup.NewPage. No information is conveyed by colour alone.
//
//go:embed style.css
var Style string
