package steps

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/report/figure"
)

// Step is a line of a report.
type Step struct {
	figure.Row
	// IsFault is set for a fault or its end and, under Explore, for any other deviation from the default order.
	IsFault bool `json:",omitempty"`
	// Source has the line of the program that has sent the request, and its callers. It may be "".
	Source string `json:",omitempty"`
	// Member is where a watch runs, or where a request has failed or waits. Otherwise it is 0.
	Member raft.ID `json:",omitempty"`
	// At is the time of the step on the cluster's clock. Waited is how long a slow request has taken until then.
	At, Waited time.Duration `json:",omitempty"`
	// Fact is the fact from which the step was derived. IsCited is set if a hazard cites it, which prevents folding.
	Fact    FactID `json:",omitempty"`
	IsCited bool   `json:",omitempty"`

	// Repeats is the number of steps that have been merged into this one, of which the last was at LastAt. If
	// some had other numbers, LastText describes that last one.
	Repeats  int           `json:",omitempty"`
	LastAt   time.Duration `json:",omitempty"`
	LastText string        `json:",omitempty"`
	// Omitted is the number of steps that are missing before this one.
	Omitted int `json:",omitempty"`
}

// Event returns a step that is neither a request nor a response.
func Event(title string) Step {
	return Step{Kind: figure.EventRow, Title: title, Tone: figure.Unknown}
}

// Fault is like Event, for a fault or its end.
func Fault(title string) Step {
	s := Event(title)
	s.IsFault = true
	return s
}

// Aside is like Event, for something that a line of the program does outside etcd.
func Aside(title, source string) Step {
	s := Event(title)
	s.Source = source
	s.Tone = figure.Muted
	return s
}

// IsTrouble reports whether s is a fault, another event, or an error.
func (s *Step) IsTrouble() bool { return s.IsFault || s.Tone == figure.Unknown }

// Sender returns the client with its member, if any, such as "c1 via S2".
func (s Step) Sender() string {
	if s.Member == 0 {
		return s.Client
	}
	return s.Client + " via " + raft.Name(s.Member)
}

// Place returns the step's lines in the program, its time and its repetitions, as far as it has them.
func (s Step) Place() string {
	text := s.Source
	if s.At > 0 {
		text += " at " + formatTime(s.At)
	}
	if s.Waited > 0 {
		text += ", sent " + formatTime(s.Waited) + " earlier"
	}

	if s.Repeats > 0 {
		text += ", and " + english.Count(s.Repeats, "more time")
	}
	if s.LastAt > s.At {
		text += " until " + formatTime(s.LastAt)
	}
	if s.LastText != "" {
		text += ", ending with " + s.LastText
	}
	return strings.TrimLeft(text, ", ")
}

func formatTime(d time.Duration) string { return d.Round(time.Millisecond).String() }

// String describes the step on one line.
func (s Step) String() string {
	text := s.describe()
	if s.Kind != figure.EventRow {
		text = s.Sender() + ": " + text
	}
	if s.Place() != "" {
		text += " (" + s.Place() + ")"
	}
	return escape.Line(strings.Join(strings.Fields(text), " "))
}

// describe returns the step's request and its outcome.
func (s Step) describe() string {
	text := strings.TrimSpace(s.Title + " " + Clip(s.Request))
	if response := strings.Trim(s.Status+": "+Clip(s.Response), ": "); response != "" {
		text += " → " + response
	}
	if s.Mismatch != nil {
		text += fmt.Sprintf("; a compare failed because %s is %s", s.Mismatch.Subject, Clip(s.Mismatch.Actual.Text))
	}
	if s.Revision > 0 {
		text += fmt.Sprintf(" [revision %d]", s.Revision)
	} else if s.ReadAt > 0 {
		text += fmt.Sprintf(" [read at revision %d]", s.ReadAt)
	}
	return text
}

// List holds steps in the order of time.
type List []Step

// maxBriefSteps limits the steps of a brief text, maxLines those of a full one, and maxSteps those of a page.
const maxBriefSteps, maxLines, maxSteps = 12, 80, 500

// Last returns a copy of the last n steps, the first of which counts the earlier ones as omitted. n must be positive.
func (l List) Last(n int) List {
	start := max(0, len(l)-n)
	last := slices.Clone(l[start:])
	for i := range start {
		last[0].Omitted += 1 + l[i].Omitted
	}
	return last
}

// String returns a numbered line for each step, with a star at the faults. Of a long list, it omits some.
func (l List) String() string {
	var text strings.Builder
	for line := range l.Lines(nil) {
		text.WriteString(line + "\n")
	}
	return text.String()
}

// Lines yields each line of String without its newline, and whether h cites its step. h may be nil.
func (l List) Lines(h *Hazard) iter.Seq2[string, bool] {
	return func(yield func(string, bool) bool) {
		omitted := 0
		for i, isKept := range l.choose(maxLines) {
			omitted += l[i].Omitted
			if !isKept {
				omitted++
				continue
			}

			if omitted > 0 && !yield("        … "+english.Count(omitted, "step"), false) {
				return
			}
			omitted = 0
			if !yield(l.line(i), h.cites(l[i])) {
				return
			}
		}
	}
}

// brief is like String, but keeps fewer steps. Their numbers show the gaps.
func (l List) brief() (text string) {
	for i, isKept := range l.choose(maxBriefSteps) {
		if isKept {
			text += l.line(i) + "\n"
		}
	}
	return text
}

func (l List) line(i int) string {
	mark := ' '
	if l[i].IsFault {
		mark = '*'
	}
	return fmt.Sprintf("  %c%3d. %v", mark, i+1, l[i])
}
