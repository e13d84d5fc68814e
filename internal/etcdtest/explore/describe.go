package explore

import (
	"fmt"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/kv/figure"
	"github.com/castaway-kv/castaway/internal/kv/move"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Step describes a move, or the expiry of a lease that was not renewed.
type Step struct {
	figure.Row
	IsDeparture bool
	// Source is the line of the program that has sent the request, or "".
	Source string
	// At is the virtual time since the start.
	At time.Duration
}

// describe reports what happens to a message.
func (r *Run) describe(m *message, row figure.Row) {
	if r.config.OnStep != nil {
		row.Client = m.client.name
		r.config.OnStep(Step{row, r.isDeparture, m.source, r.now().Round(time.Millisecond)})
	}
}

// describeRequest reports what a move does with the request of m.
func (r *Run) describeRequest(m *message, kind move.Kind, step figure.Step) {
	if r.config.OnStep != nil { // a row takes time
		step.Move = kind
		r.describe(m, step.Row())
	}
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

func compactionRow(revision kv.Revision) figure.Row {
	return figure.Row{
		Kind: figure.EventRow, Title: "another program writes and compacts",
		Revision: int64(revision), Note: "older revisions are gone",
	}
}

// place returns the step's line in the program and its time, as far as it has them.
func (s Step) place() string {
	if s.At == 0 {
		return s.Source
	}
	return strings.TrimSpace(fmt.Sprint(s.Source, " at ", s.At))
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
		text += fmt.Sprintf(", as %s is %s", s.Mismatch.Subject, s.Mismatch.Actual.Text)
	}
	if s.Revision > 0 {
		text += fmt.Sprintf(" [revision %d]", s.Revision)
	}
	if s.place() != "" {
		text += " (" + s.place() + ")"
	}
	return strings.Join(strings.Fields(text), " ")
}

// FormatSteps returns a numbered line for each step, with a star at the departures. Of a long schedule, it omits the
// steps that are far from them and from the end.
func FormatSteps(steps []Step) (text string) {
	const maxAll, context = 30, 5
	isShown := make([]bool, len(steps))
	for i, s := range steps {
		if s.IsDeparture || i == len(steps)-1 || len(steps) <= maxAll {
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
			text += "        …\n"
		}
	}
	return text
}
