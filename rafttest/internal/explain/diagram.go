package explain

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// roleSpans returns the periods during which members kept their roles and terms, omitting those shorter than minLength.
func roleSpans(run *trace.Run, minLength time.Duration) []spacetime.Span {
	var list []spacetime.Span
	current := make([]spacetime.Span, run.Members)
	for id := range current {
		current[id] = spacetime.Span{Member: id, To: spacetime.Forever}
	}

	c := newCluster(run)
	for _, e := range run.Events {
		c.observe(e)
		for id := range c.members {
			m, s := &c.members[id], &current[id]
			if m.state == s.State && uint64(m.term) == s.Term { //nolint:gosec // terms are not negative
				continue
			}
			if s.To = e.At; s.To-s.From >= minLength {
				list = append(list, *s)
			}
			//nolint:gosec // terms are not negative
			*s = spacetime.Span{Member: id, From: e.At, To: spacetime.Forever, State: m.state, Term: uint64(m.term)}
		}
	}
	return append(list, current...)
}

// newDiagram returns a space-time diagram of run with its faults, crashes, the members' roles (spans) and a numbered
// marker at each step of the explanation, but no messages.
func newDiagram(run *trace.Run, spans []spacetime.Span, steps []trace.Step) *spacetime.Diagram {
	p := &spacetime.Diagram{Spans: spans}
	for id := range run.Members {
		p.Members = append(p.Members, spacetime.Member{ID: id, Name: fmt.Sprintf("member %d", id)})
	}
	for _, f := range run.Faults {
		// A fault without a duration, such as a setting for the whole run, gets no band.
		if f.From < f.To {
			p.Bands = append(p.Bands, spacetime.Band{From: f.From, To: f.To, Text: f.Text})
		}
	}

	for _, e := range run.Events {
		if sign := signs[e.Kind]; sign != "" {
			p.Marks = append(p.Marks, spacetime.Mark{At: e.At, Member: e.Member, Sign: sign, Text: e.Text})
		}
	}
	for i, s := range steps {
		if s.Member >= 0 && i < len(stepSigns) {
			p.Marks = append(p.Marks, spacetime.Mark{
				At: s.At, Member: s.Member, Sign: string(stepSigns[i]), Class: "number", Text: s.Text,
			})
		}
	}
	return p
}

// signs maps event kinds to the symbols that mark them in a diagram.
var signs = map[trace.Kind]string{trace.Crashed: "✕", trace.SnapshotApplied: "▣"}

// stepSigns are the circled numbers that mark the steps of a failure's explanation in a diagram.
var stepSigns = []rune("❶❷❸❹❺❻❼❽❾")

// writeOverview writes a space-time diagram of the whole run, without messages. It puts a numbered marker at each of
// steps, the events that led to the failure.
func writeOverview(w *markup.Writer, run *trace.Run, steps []trace.Step) {
	const limit = 2000 // there may be thousands of elections
	spans := roleSpans(run, 0)
	if len(spans) > limit {
		spans = roleSpans(run, run.Length/limit)
	}
	p := newDiagram(run, spans, steps)

	w.Printf(`<section><h2>The whole run</h2><p class="soft">Time goes to the right. ` +
		`A line is a member; a shaded area is a fault.</p>` + "\n" + `<div class="legend">`)
	spacetime.StateLegend(w)
	w.Printf(`<span>✕ crash</span><span>❶ a step of the explanation</span></div>` +
		`<div class="strips ending" role="group" aria-label="the whole run" tabindex="0">`)
	// Leave a margin after the last event.
	p.End = run.Length + run.Length/40 + time.Millisecond
	p.Draw(w, 0, p.End)
	w.Printf("</div></section>\n")
}

// closeUp is a short time window of a run that the report shows message by message.
type closeUp struct {
	from, to time.Duration
	// The report explains a failure in steps, numbered from 1. first is the earliest step within this time window.
	first int
	title string
}

// closeUpsAround returns a short time window around each step of a failure's explanation. Nearby steps share a window.
func closeUpsAround(steps []trace.Step) []closeUp {
	const before, after, together = 1200 * time.Microsecond, 3800 * time.Microsecond, 25 * time.Millisecond
	var list []closeUp
	for i, s := range steps {
		if k := len(list) - 1; k >= 0 && s.At-list[k].to < together {
			list[k].to = s.At + after
			list[k].title = fmt.Sprintf("Steps %d to %d", list[k].first, i+1)
			continue
		}
		list = append(list, closeUp{max(0, s.At-before), s.At + after, i + 1, fmt.Sprintf("Step %d", i+1)})
	}
	return list
}

// writeCloseUps writes a space-time diagram and a table of the messages around the steps.
func writeCloseUps(w *markup.Writer, run *trace.Run, steps []trace.Step, messages []message) {
	p := newDiagram(run, roleSpans(run, 0), steps)
	p.VisibleClasses = spacetime.AllClasses()
	bands := p.Bands

	w.Printf(`<section><h2>Message by message</h2><p class="soft">A slanted line is a message. ` +
		`Point at it to read its fields, or read the table below.</p>` + "\n" + `<div class="legend">`)
	spacetime.MessageLegend(w, spacetime.ClassSet{
		spacetime.Votes: true, spacetime.Entries: true, spacetime.Replies: true, spacetime.Heartbeats: true,
	})
	w.Printf("</div>\n")

	for _, c := range closeUpsAround(steps) {
		here := messagesIn(messages, c.from, c.to)
		if len(here) == 0 {
			continue
		}

		p.Messages = p.Messages[:0]
		for i := range here {
			p.Messages = append(p.Messages, here[i].Message)
		}
		outside := func(b spacetime.Band) bool { return b.From >= c.to || b.To < c.from }
		p.Bands = slices.DeleteFunc(slices.Clone(bands), outside)
		p.Bands = p.Bands[max(0, len(p.Bands)-3):] // the latest ones; more would hide the messages
		p.End = c.to

		w.Printf(`<h3>%s</h3><div class="strips" role="group" aria-label="%s" tabindex="0">`, c.title, c.title)
		p.Draw(w, c.from, c.to)
		w.Printf("</div>\n")
		writeMessageTable(w, here)
	}
	w.Printf("</section>\n")
}

// messagesIn returns up to 24 messages that were sent, delivered or lost between from and to. To meet that limit, it
// drops heartbeats first, and then the earliest messages.
func messagesIn(list []message, from, to time.Duration) []message {
	const limit = 24
	here := slices.DeleteFunc(slices.Clone(list), func(m message) bool { return !m.hasEventIn(from, to) })
	if len(here) > limit {
		here = slices.DeleteFunc(here, func(m message) bool { return m.Class == spacetime.Heartbeats })
	}
	return here[max(0, len(here)-limit):]
}

// writeMessageTable writes an HTML table with each message's time, sender, description and fields.
func writeMessageTable(w *markup.Writer, list []message) {
	w.Printf(`<table class="messages"><tr><th scope="col">sent</th><th scope="col">member</th>` +
		`<th scope="col">message</th><th scope="col">fields</th></tr>` + "\n")
	for _, m := range list {
		w.Printf("<tr><td>%s</td><td>%d</td><td>%s <i>%s</i></td><td><code>%s</code></td></tr>\n",
			formatTime(m.Sent), m.From, m.sent.Text, m.formatStatus(), markup.Clip(m.sent.Fields, 200))
	}
	w.Printf("</table>\n")
}
