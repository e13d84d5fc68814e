package explore

import (
	"fmt"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/figure"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Step describes a move, or the expiry of a lease that was not renewed.
type Step struct {
	figure.Row
	IsDeparture bool
	// Source has the line of the program that has sent the request, and its callers. It may be "".
	Source string
	// At is the virtual time since the start.
	At time.Duration
	// Repeats is the number of equal steps that Fold has merged into this one, of which the last was at LastAt.
	Repeats int
	LastAt  time.Duration
}

// describe reports what happens to a message.
func (r *Run) describe(m *message, row figure.Row) {
	if r.config.OnStep != nil {
		row.Client = m.client.name
		r.config.OnStep(Step{Row: row, IsDeparture: r.isDeparture, Source: m.source, At: r.now()})
		r.isDeparture = false
	}
}

// describeEvent reports something that is no request and no response.
func (r *Run) describeEvent(m *message, title string) {
	r.describe(m, figure.Row{Kind: figure.EventRow, Title: title, Tone: figure.Unknown})
}

// describeHeld reports a message that stays on its way.
func (r *Run) describeHeld(m *message, title string) {
	if r.config.OnStep == nil {
		return
	}

	row := figure.Row{Kind: figure.PendingRow, Title: title, Tone: figure.Unknown}
	switch body := m.body.(type) {
	case kv.Request:
		row.Request = figure.FormatRequest(body, r.ownerName)
	case query:
		row.Request = string(body)
	case watch.CreateRequest:
		row.Request = formatWatch(body)
	case watch.Response:
		row.Request = "watch → " + watchRow(body).Response
	case resumption:
		row.Request = "the resumption of its watch"
	}
	r.describe(m, row)
}

func formatWatch(r watch.CreateRequest) string {
	if r.Start == 0 {
		return fmt.Sprint("watch ", r.Span)
	}
	return fmt.Sprintf("watch %v --rev=%d", r.Span, r.Start)
}

func watchRow(r watch.Response) figure.Row {
	row := figure.Row{Kind: figure.PushRow, Title: "watch", Response: figure.FormatEvents(r.Events)}
	switch {
	case r.Canceled:
		row.Status, row.Response, row.Tone = "canceled", r.Reason, figure.Unknown
		if r.CompactRevision > 0 {
			row.Response = "its revision has been compacted"
		}
	case len(r.Events) == 0:
		row.Response = fmt.Sprint("no event up to revision ", r.Revision)
	}
	return row
}

// place returns the step's lines in the program, its time and its repetitions, as far as it has them.
func (s Step) place() string {
	text := s.Source
	if s.At > 0 {
		text += fmt.Sprint(" at ", s.At)
	}
	if s.Repeats > 0 {
		text += ", and " + english.Count(s.Repeats, "more time")
	}
	if s.LastAt > s.At {
		text += fmt.Sprint(" until ", s.LastAt)
	}
	return strings.TrimLeft(text, ", ")
}

// String describes the step on one line.
func (s Step) String() string {
	text := s.Title + " " + markup.Clip(s.Request, 150)
	if s.Kind != figure.EventRow {
		text = s.Client + ": " + text
	}

	if response := strings.Trim(s.Status+": "+markup.Clip(s.Response, 150), ": "); response != "" {
		text += " → " + response
	}
	if s.Mismatch != nil {
		text += fmt.Sprintf("; a compare is false, as %s is %s", s.Mismatch.Subject, s.Mismatch.Actual.Text)
	}
	if s.Revision > 0 {
		text += fmt.Sprintf(" [revision %d]", s.Revision)
	}
	if s.place() != "" {
		text += " (" + s.place() + ")"
	}
	return strings.Join(strings.Fields(text), " ")
}

// Fold merges each step into an equal one, unless something new has happened since that. So a loop is shown twice at
// most, and no step is lost that differs from those around it.
func Fold(steps []Step) (folded []Step) {
	isKnown := map[string]bool{}
	// recent has the indexes in folded of the last new step, and of those after it.
	recent := map[string]int{}
	for _, s := range steps {
		text := Step{Row: s.Row, Source: s.Source}.String()
		if s.IsDeparture || !isKnown[text] {
			isKnown[text] = true
			clear(recent)
		}

		if i, ok := recent[text]; ok {
			folded[i].Repeats++
			folded[i].LastAt = s.At
		} else {
			recent[text] = len(folded)
			folded = append(folded, s)
		}
	}
	return folded
}

// FormatSteps returns a numbered line for each step, with a star at the departures. Of a very long schedule, it leaves
// the steps that are far from them and from the end to the page.
func FormatSteps(steps []Step) (text string) {
	const context = 100
	isShown := make([]bool, len(steps))
	for i, s := range steps {
		if s.IsDeparture || i == len(steps)-1 {
			for j := max(i-context, 0); j < min(i+context, len(steps)); j++ {
				isShown[j] = true
			}
		}
	}

	for i, s := range steps {
		switch {
		case s.IsDeparture:
			text += fmt.Sprintf("  *%3d. %v\n", i+1, s)
		case isShown[i]:
			text += fmt.Sprintf("%6d. %v\n", i+1, s)
		case i == 0 || isShown[i-1]:
			text += "        … the page has these steps\n"
		}
	}
	return text
}
