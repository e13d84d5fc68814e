package runpage

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/internal/spacetime"
)

// Limits on the size of a report: maxStrips rows of the space-time diagram, and maxCloseUps zoomed-in diagrams.
const (
	maxStrips   = 30
	maxCloseUps = 6
	// maxDrawnMessages and maxDrawnOps limit the Raft messages and client operations in the detailed diagram.
	maxDrawnMessages = 12_000
	maxDrawnOps      = 3_000
)

// strip is a time interval of the run that is drawn as one row of the space-time diagram.
type strip struct {
	from, to time.Duration
	// title is the heading to print if the interval is drawn as a separate, zoomed-in diagram.
	title string
	// conflict is set if the interval shows the client operations that violate linearizability.
	conflict bool
	// score says how eventful the interval is.
	score int
}

// stripLengths lists the durations that one row (strip) of the diagram may cover, in ascending order.
var stripLengths = []time.Duration{
	20 * time.Millisecond, 50 * time.Millisecond, 100 * time.Millisecond, 200 * time.Millisecond,
	300 * time.Millisecond, 500 * time.Millisecond, time.Second, 2 * time.Second,
}

// strips splits the run into intervals of equal length, one per diagram row, and skips those in which nothing
// happens. It keeps the maxStrips most eventful intervals; omitted counts the excess.
func (p *runDiagram) strips() (list []strip, omitted int) {
	// Choose the shortest length at which the whole run fits, or else the longest.
	var size time.Duration
	for _, size = range stripLengths {
		if size*maxStrips >= p.End {
			break
		}
	}

	// The first strip is always included, even for an empty run.
	for from := time.Duration(0); from < p.End || from == 0; from += size {
		if s := (strip{from: from, to: from + size}); from == 0 || !p.isQuiet(s) {
			list = append(list, s)
		}
	}
	if len(list) <= maxStrips {
		return list, 0
	}

	omitted = len(list) - maxStrips
	p.setScores(list)
	slices.SortStableFunc(list, func(a, b strip) int { return cmp.Compare(b.score, a.score) })
	list = list[:maxStrips]
	slices.SortFunc(list, func(a, b strip) int { return cmp.Compare(a.from, b.from) })
	return list, omitted
}

// isQuiet reports whether interval s has only Raft messages: no notable event, client call or return, or change of a
// member's state or a partition.
func (p *runDiagram) isQuiet(s strip) bool {
	here := func(t time.Duration) bool { return t >= s.from && t < s.to }
	return !slices.ContainsFunc(p.marks, func(m mark) bool { return here(m.At) }) &&
		!slices.ContainsFunc(p.Operations, func(o spacetime.Operation) bool { return here(o.From) || here(o.To) }) &&
		!slices.ContainsFunc(p.Spans, func(x spacetime.Span) bool { return here(x.From) }) &&
		!slices.ContainsFunc(p.Bands, func(x spacetime.Band) bool { return here(x.From) || here(x.To) })
}

// setScores rates how eventful each time interval in list is, by its notable events and client operations. Violations
// weigh most.
func (p *runDiagram) setScores(list []strip) {
	add := func(t time.Duration, n int) {
		// Find the first strip that ends after t.
		i, _ := slices.BinarySearchFunc(list, t, func(s strip, t time.Duration) int { return cmp.Compare(s.to, t+1) })
		list[min(i, len(list)-1)].score += n
	}

	for _, m := range p.marks {
		add(m.At, m.score)
	}
	for _, o := range p.Operations {
		add(o.From, 1)
		if o.Conflict {
			add(o.From, 5000)
			add(o.To, 5000)
		}
	}
}

// closeUps returns the short intervals to draw zoomed in: around violations, the first elections, and moments that
// the scenario labels.
func (p *runDiagram) closeUps() []strip {
	const size = 40 * time.Millisecond
	list := p.conflictStrip()
	// add starts a close-up at at-before, unless the previous one shows that moment. The strip of conflicting
	// operations is exempt, because it comes first regardless of its time.
	add := func(at, before time.Duration, title string) {
		if k := len(list); k < maxCloseUps && (k == 0 || list[k-1].to < at || list[k-1].conflict) {
			from := max(0, at-before)
			from -= from % time.Millisecond
			list = append(list, strip{from: from, to: from + size, title: spacetime.FormatTime(at) + ": " + title})
		}
	}

	// The last place is reserved for a violation.
	for _, m := range p.marks {
		switch {
		case m.kind == trace.PropertyViolated, m.kind == trace.RoleChanged && len(list) < maxCloseUps-1:
			add(m.At, size*3/4, m.Text)
		case m.named && len(list) < maxCloseUps-1:
			add(m.At, size/4, m.Text)
		}
	}
	return list
}

// conflictStrip returns a single interval that covers the operations that violate linearizability. It returns nil if
// there are none, or if they are too far apart to draw in detail.
func (p *runDiagram) conflictStrip() []strip {
	const limit = 2 * time.Second
	s := strip{from: p.End, conflict: true}
	for _, o := range p.Operations {
		if o.Conflict {
			s.from, s.to = min(s.from, o.From), max(s.to, o.To)
		}
	}
	if s.from >= s.to || s.to-s.from > limit {
		return nil
	}

	s.title = fmt.Sprintf("%s to %s: the operations that contradict each other",
		spacetime.FormatTime(s.from), spacetime.FormatTime(s.to))
	margin := (s.to - s.from) / 4
	s.from = max(0, s.from-margin)
	s.to += margin
	s.from -= s.from % time.Millisecond
	return []strip{s}
}

// chooseClasses sets p.NumVisibleClasses so that the strips show at most maxDrawnMessages messages. It returns a label
// for each omitted class, such as "900 heartbeats".
func (p *runDiagram) chooseClasses(strips []strip) (omitted []string) {
	var count [spacetime.NumClasses]int
	for _, m := range p.Messages {
		if slices.ContainsFunc(strips, func(s strip) bool { return m.Sent < s.to && m.Sent >= s.from }) {
			count[m.Class]++
		}
	}

	// Classes are admitted in order. Once one does not fit, all later ones are omitted too.
	p.NumVisibleClasses = 0
	room := maxDrawnMessages
	for c := range spacetime.NumClasses {
		room -= count[c]
		if room >= 0 {
			p.NumVisibleClasses++
		} else if count[c] > 0 {
			omitted = append(omitted, fmt.Sprintf("%d %s", count[c], c))
		}
	}
	return omitted
}
