package explain

import (
	"fmt"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Sizes of a figure in pixels. It is narrow enough for a phone without being scaled down.
const (
	figureWidth = 350
	rowHeight   = 62
	topHeight   = 14
	// Horizontal positions: arcX is where message arrows begin and end, circleX is the center of the members'
	// circles, and labelX is where labels and logs begin.
	arcX    = 62
	circleX = 86
	labelX  = 118
	// A log has logWidth pixels for either a few wide entries with their commands, or more with only their terms.
	logWidth                   = 225
	wideColumns, narrowColumns = 5, 9
)

// figure is an SVG drawing of the cluster at one moment: a row for each member, with its role and its vote or log, and
// arrows for messages.
type figure struct {
	*markup.Writer
	*cluster
	messages []message
	logWindow
}

// logWindow is the range of log indexes that a figure shows. If it is empty, the figure shows no logs.
type logWindow struct {
	from, to int
	// highlighted is the log index of the entry involved in the reported failure, or 0 if there is none.
	highlighted int
}

// y returns the y coordinate of the middle of member id's row.
func (f *figure) y(id int) int { return id*rowHeight + topHeight + 32 }

// cellWidth returns the distance between two log entries. The figure must show logs.
func (f *figure) cellWidth() int { return logWidth / (f.to - f.from) }

// draw writes the figure as an SVG element, cropping cropLeft pixels from its left edge. label is its title for screen
// readers.
func (f *figure) draw(label string, cropLeft int) {
	height := len(f.members)*rowHeight + topHeight
	f.Printf(`<svg class="figure" viewBox="%d 0 %d %d" preserveAspectRatio="xMinYMin" role="img" aria-label="%s">`,
		cropLeft, figureWidth-cropLeft, height, label+": "+f.String())

	for i := f.from; i < f.to; i++ {
		f.Printf(`<text class="index" x="%d" y="12">%d</text>`, f.column(i)+f.cellWidth()/2-1, i)
	}
	for i := range f.messages {
		f.drawArrow(&f.messages[i])
	}
	for id := range f.members {
		f.drawMember(id)
	}
	f.Printf("</svg>\n")
}

// drawMember draws the row of member id: a shape that shows its role, and its labels.
func (f *figure) drawMember(id int) {
	m, y := &f.members[id], f.y(id)
	class := roleClasses[m.state]
	f.Printf(`<g class="%s %s">`, class, classIf(f.isDuplicateLeader(id), "wrong"))

	switch class {
	case "leader":
		f.Printf(`<circle class="ring" cx="%d" cy="%d" r="23"/><circle class="body" cx="%d" cy="%d" r="19"/>`,
			circleX, y, circleX, y)
		f.Printf(`<path class="crown" d="M%d %dl-3-12 6 5 5-8 5 8 6-5-3 12z"/>`, circleX-8, y-17)
	case "candidate":
		f.Printf(`<path class="body" d="M%d %dh22l11 19-11 19h-22l-11-19z"/>`, circleX-11, y-19)
	default:
		f.Printf(`<circle class="body" cx="%d" cy="%d" r="19"/>`, circleX, y)
	}

	f.Printf(`<text class="name" x="%d" y="%d">%d</text>`, circleX, y+6, id)
	f.drawLabels(m, id, y)
	f.Printf("</g>")
}

// drawLabels writes a member's role, and below it either its vote or its log.
func (f *figure) drawLabels(m *member, id, y int) {
	switch vote, twice := m.formatVotes(id); {
	case f.from < f.to:
		f.Printf(`<text class="role small" x="%d" y="%d">%s</text>`, labelX, y-14, m.formatRole())
		f.drawLog(m, y-8)
	case vote == "":
		f.Printf(`<text class="role" x="%d" y="%d">%s</text>`, labelX, y+6, m.formatRole())
	default:
		f.Printf(`<text class="role" x="%d" y="%d">%s</text><text class="vote %s" x="%d" y="%d">%s</text>`,
			labelX, y-3, m.formatRole(), classIf(twice, "wrong"), labelX, y+16, vote)
	}
}

// drawLog draws m's log entries in the figure's index range, at height y, as boxes that show their terms.
func (f *figure) drawLog(m *member, y int) {
	box := func(class string, index, cells int, above, text string) {
		x, width := f.column(index), cells*f.cellWidth()-3
		f.Printf(`<g class="%s"><rect x="%d" y="%d" width="%d" height="32" rx="4"/>`, class, x, y, width)
		if above != "" {
			f.Printf(`<text class="term" x="%d" y="%d">%s</text>`, x+width/2, y+12, above)
			f.Printf(`<text x="%d" y="%d">%s</text></g>`, x+width/2, y+26, text)
		} else {
			f.Printf(`<text x="%d" y="%d">%s</text></g>`, x+width/2, y+21, text)
		}
	}

	// One box covers all entries of the snapshot, with the longest label that fits.
	if cells := min(m.snapshot+1, f.to) - f.from; m.snapshot > 0 && cells > 0 {
		box("entry snapshot applied", f.from, cells, "", [...]string{"…", "snap", "snapshot"}[min(cells, 3)-1])
	}
	for i := f.from; i < f.to; i++ {
		entry, known := m.log[i]
		// Terms cycle through six colors.
		class := fmt.Sprintf("entry e%d", entry.Term%6) +
			classIf(i <= m.applied, " applied") + classIf(i == f.highlighted, " highlighted")
		switch {
		case !known || (m.snapshot > 0 && i <= m.snapshot): // it gets no box of its own
		case f.to-f.from == wideColumns:
			box(class, i, 1, "term "+formatTerm(entry), markup.Clip(entry.Command, 4))
		default:
			box(class, i, 1, "", formatTerm(entry))
		}
	}
}

// column returns the x coordinate of the log entry at index.
func (f *figure) column(index int) int { return labelX + (index-f.from)*f.cellWidth() }

// roleClasses has the CSS class of each state that a replay can give a member.
var roleClasses = map[spacetime.State]string{
	spacetime.Follower: "follower", spacetime.Candidate: "candidate", spacetime.Leader: "leader",
	spacetime.Down: "down",
}

func classIf(applies bool, class string) string {
	if applies {
		return class
	}
	return ""
}

// formatTerm returns the term of e as text, or "?" if it is unknown.
func formatTerm(e trace.Entry) string {
	if e.Term == 0 {
		return "?"
	}
	return fmt.Sprint(e.Term)
}

// isDuplicateLeader reports whether a member is one of several leaders of its term.
func (f *figure) isDuplicateLeader(id int) bool {
	m := &f.members[id]
	return m.state == spacetime.Leader && len(f.leaders[m.term]) > 1
}

// formatRole formats a member's role and term.
func (m *member) formatRole() string {
	switch m.state {
	case spacetime.Leader:
		return fmt.Sprintf("leads term %d", m.term)
	case spacetime.Candidate:
		return fmt.Sprintf("candidate in term %d", m.term)
	case spacetime.Down:
		return "down"
	default:
		if m.term == 0 {
			return "follower"
		}
		return fmt.Sprintf("follower in term %d", m.term)
	}
}

// formatVotes describes m's votes in its current term, and reports whether it voted for more than one candidate. self
// is m's ID; a lone vote for self gives empty text.
func (m *member) formatVotes(self int) (text string, twice bool) {
	var names []string
	for _, candidate := range m.votes[m.term] {
		if candidate == self {
			names = append(names, "itself")
		} else {
			names = append(names, fmt.Sprint(candidate))
		}
	}
	if len(names) == 0 || (len(names) == 1 && names[0] == "itself") {
		return "", false
	}

	text = "voted for " + strings.Join(names, ", then for ")
	if m.votesSinceStart == 0 {
		text += " before it crashed"
	}
	return text, len(names) > 1
}

// drawArrow draws a message as an arrow from member to member.
func (f *figure) drawArrow(m *message) {
	from, to := f.y(m.From), f.y(m.To)
	bend := arcX - 58
	f.Printf(`<path class="arc %s" marker-end="url(#head)" d="M%d %dC%d %d %d %d %d %d"/>`,
		classIf(m.Status == spacetime.Dropped, "dropped"), arcX, from, bend, from, bend, to, arcX-2, to)

	y := to - rowHeight/2 // between two members
	if to < from {
		y = to + rowHeight/2
	}
	// Move a long label to the right, so that it is not cut off. A character is about 9 pixels wide.
	f.Printf(`<text class="label" x="%d" y="%d">%s</text>`, max(arcX-43, 9*len(m.arrowLabel())/2), y+5, m.arrowLabel())
}

// String describes the figure for screen readers.
func (f *figure) String() string {
	var list []string
	for id, m := range f.members {
		text := fmt.Sprintf("member %d: %s", id, m.formatRole())
		if vote, _ := m.formatVotes(id); vote != "" {
			text += ", " + vote
		}
		list = append(list, text)
	}
	return strings.Join(list, "; ")
}

// messagesAt returns up to three messages that the given member sent at time t. If there are none, it returns messages
// to or from that member that were delivered at t.
func messagesAt(list []message, member int, t time.Duration) []message {
	const limit = 3
	var sent, arrived []message
	for _, m := range list {
		switch {
		case m.Sent == t && m.From == member:
			sent = append(sent, m)
		case m.Status == spacetime.Delivered && m.Ended == t && (m.From == member || m.To == member):
			arrived = append(arrived, m)
		}
	}
	if len(sent) == 0 {
		sent = arrived
	}
	return sent[:min(len(sent), limit)]
}

// windowAround returns a range of log indexes around focusIndex, which is empty if that is 0.
func windowAround(focusIndex, columns int, c *cluster) logWindow {
	if focusIndex == 0 {
		return logWindow{}
	}

	firstIndex := 1
	for _, m := range c.members {
		if _, ok := m.log[0]; ok { // this Raft counts from 0
			firstIndex = 0
		}
	}
	from := max(firstIndex, focusIndex-(columns+1)/2)
	return logWindow{from, from + columns, focusIndex}
}
