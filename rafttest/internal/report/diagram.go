package report

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// spansOf returns the periods during which members kept their roles and terms, omitting those shorter than minLength.
func spansOf(run *trace.Run, minLength time.Duration) []spacetime.Span {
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
			//nolint:gosec // nor here
			*s = spacetime.Span{Member: id, From: e.At, To: spacetime.Forever, State: m.state, Term: uint64(m.term)}
		}
	}
	return append(list, current...)
}

// diagramOf returns the run as a diagram without messages.
func diagramOf(run *trace.Run, spans []spacetime.Span) *spacetime.Diagram {
	p := &spacetime.Diagram{Spans: spans}
	for id := range run.Members {
		p.Members = append(p.Members, spacetime.Member{ID: id, Name: fmt.Sprintf("member %d", id)})
	}
	for _, f := range run.Faults {
		if f.From < f.To {
			p.Bands = append(p.Bands, spacetime.Band{From: f.From, To: f.To, Text: f.Text})
		}
	}
	for _, e := range run.Events {
		if sign := signs[e.Kind]; sign != "" {
			p.Marks = append(p.Marks, spacetime.Mark{At: e.At, Member: e.Member, Sign: sign, Text: e.Text})
		}
	}
	return p
}

var signs = map[trace.Kind]string{trace.Crashed: "✕", trace.SnapshotApplied: "▣"}

// stepSigns mark the steps of the explanation.
var stepSigns = []string{"❶", "❷", "❸", "❹", "❺", "❻", "❼", "❽", "❾"}

// writeOverview draws the whole run, without messages.
func writeOverview(w *markup.Writer, run *trace.Run, steps []trace.Step) {
	const limit = 2000 // there may be thousands of elections
	spans := spansOf(run, 0)
	if len(spans) > limit {
		spans = spansOf(run, run.Length/limit)
	}
	p := diagramOf(run, spans)
	p.Marks = append(p.Marks, marksOf(steps)...)
	w.Printf(`<section><h2>The whole run</h2><p class="soft">Time goes to the right. ` +
		`A line is a member; a shaded area is a fault.</p>` + "\n" + `<div class="legend">`)
	spacetime.StateLegend(w)
	w.Printf(`<span>✕ crash</span><span>❶ a step of the explanation</span></div>` +
		`<div class="strips ending" role="group" aria-label="the whole run" tabindex="0">`)
	p.End = run.Length + run.Length/40 + time.Millisecond
	p.Draw(w, 0, p.End)
	w.Printf("</div></section>\n")
}

// marksOf returns the numbers of the steps, on the lanes of their members.
func marksOf(steps []trace.Step) []spacetime.Mark {
	var list []spacetime.Mark
	for i, s := range steps {
		if s.Member >= 0 && i < len(stepSigns) {
			list = append(list, spacetime.Mark{
				At: s.At, Member: s.Member, Sign: stepSigns[i], Class: "number", Text: s.Text,
			})
		}
	}
	return list
}

// closeUp is a short period around some steps.
type closeUp struct {
	from, to time.Duration
	// first is the number of its first step.
	first int
	title string
}

// closeUpsOf returns the periods around the steps. Steps that are close to each other share one.
func closeUpsOf(steps []trace.Step) []closeUp {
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

// finalCloseUp returns the period of the last messages.
func finalCloseUp(run *trace.Run, messages []message) closeUp {
	const limit = 20
	c := closeUp{to: run.Length, title: "The last messages"}
	if len(messages) > limit {
		c.from = messages[len(messages)-limit].lastEventTime()
	}
	c.to += (c.to-c.from)/20 + time.Microsecond
	return c
}

// writeCloseUps draws some periods with their messages, as pictures and as tables.
func writeCloseUps(w *markup.Writer, run *trace.Run, periods []closeUp, steps []trace.Step, messages []message) {
	p := diagramOf(run, spansOf(run, 0))
	p.VisibleClasses = spacetime.AllClasses()
	p.Marks = append(p.Marks, marksOf(steps)...)
	bands := p.Bands
	w.Printf(`<section><h2>Message by message</h2><p class="soft">A slanted line is a message. ` +
		`Point at it to read its fields, or read the table below.</p>` + "\n" + `<div class="legend">`)
	spacetime.MessageLegend(w, spacetime.ClassSet{
		spacetime.Votes: true, spacetime.Entries: true, spacetime.Replies: true, spacetime.Heartbeats: true,
	})
	w.Printf("</div>\n")
	for _, c := range periods {
		here := messagesIn(messages, c.from, c.to)
		if len(here) == 0 {
			continue
		}
		p.Messages = p.Messages[:0]
		for i := range here {
			p.Messages = append(p.Messages, here[i].Message)
		}
		p.Bands = bandsIn(bands, c)
		p.End = c.to
		w.Printf(`<h3>%s</h3><div class="strips" role="group" aria-label="%s" tabindex="0">`, c.title, c.title)
		p.Draw(w, c.from, c.to)
		w.Printf("</div>\n")
		writeMessageTable(w, here)
	}
	w.Printf("</section>\n")
}

// bandsIn returns the faults that a close-up shows: first those that begin or end in it.
func bandsIn(list []spacetime.Band, c closeUp) []spacetime.Band {
	const limit = 3
	var changing, lasting []spacetime.Band
	for _, b := range list {
		switch {
		case b.From >= c.to || b.To < c.from:
		case b.From > c.from || b.To < c.to:
			changing = append(changing, b)
		default:
			lasting = append(lasting, b)
		}
	}
	list = slices.Concat(changing, lasting)
	return list[:min(len(list), limit)]
}

// messagesIn returns the messages that were sent or ended in a period. If there are too many, heartbeats are omitted,
// and then the earliest.
func messagesIn(list []message, from, to time.Duration) []message {
	const limit = 24
	var here []message
	for i := range list {
		if list[i].hasEventIn(from, to) {
			here = append(here, list[i])
		}
	}
	if len(here) > limit {
		here = slices.DeleteFunc(here, func(m message) bool { return m.Class == spacetime.Heartbeats })
	}
	return here[max(0, len(here)-limit):]
}

// writeMessageTable writes messages with their fields.
func writeMessageTable(w *markup.Writer, list []message) {
	w.Printf(`<table class="messages"><tr><th scope="col">sent</th><th scope="col">member</th>` +
		`<th scope="col">message</th><th scope="col">fields</th></tr>` + "\n")
	for i := range list {
		m := &list[i]
		w.Printf("<tr><td>%s</td><td>%d</td><td>%s <i>%s</i></td><td><code>%s</code></td></tr>\n",
			formatTime(m.Sent), m.From, m.sent.Text, m.formatStatus(), markup.Clip(m.sent.Fields, 200))
	}
	w.Printf("</table>\n")
}
