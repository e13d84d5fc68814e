package run

import (
	"fmt"
	"io"
	"slices"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// story prints the important events of a run as sentences, and the scenario's captions.
type story struct {
	out   io.Writer
	lines fold
	// captions that have not been printed yet.
	captions []scenario.Caption
}

func (s *story) begin(sc *scenario.Scenario) { s.lines.out, s.captions = s.out, sc.Captions() }

func (s *story) event(e *trace.Event) {
	if text, ok := e.Sentence(); ok {
		s.caption(e.Time)
		s.lines.line(e.Time, text)
	}
}

// caption prints the captions up to a time.
func (s *story) caption(until unit.Time) {
	for len(s.captions) > 0 && s.captions[0].At <= until {
		c := s.captions[0]
		s.captions = s.captions[1:]
		s.lines.line(c.At, "— "+c.Text)
	}
}

func (s *story) end(r *scenario.Result) error {
	s.caption(unit.MaxDuration)
	s.lines.flush()
	_, err := fmt.Fprint(s.out, r)
	return err
}

// fold prints lines with their times. If a line or a group of lines repeats, it prints the group
// once, and then how often it occurred.
type fold struct {
	out io.Writer
	// printed are the last lines that were printed.
	printed []told
	// period is the number of lines in the group that repeats, or 0. times is the number of
	// its complete repetitions, and last the latest of them. begun is the next one.
	period      int
	times       int
	last, begun []told
}

// told is a line of the story.
type told struct {
	at   unit.Time
	text string
}

// longestGroup limits the lines of a group, because every line is compared with that many.
const longestGroup = 20

func (f *fold) line(at unit.Time, text string) {
	if f.period > 0 && !f.repeats(text) {
		f.flush()
	}
	if f.period == 0 {
		f.period = 1 + slices.IndexFunc(f.printed, func(x told) bool { return x.text == text })
	}
	if f.period == 0 {
		f.print(told{at, text})
		return
	}
	if f.begun = append(f.begun, told{at, text}); len(f.begun) == f.period {
		f.times, f.last, f.begun = f.times+1, f.begun, nil
	}
}

// repeats reports whether a line continues the group that repeats.
func (f *fold) repeats(text string) bool { return f.printed[f.period-1-len(f.begun)].text == text }

// flush prints what has been held back.
func (f *fold) flush() {
	last, begun := f.last, f.begun
	switch {
	case f.times > 1:
		what := ""
		if f.period > 1 {
			what = fmt.Sprintf("these %d lines ", f.period)
		}
		end := last[len(last)-1].at
		fmt.Fprintf(f.out, "%15s(%s%d times until %d.%03d s)\n", "", what, f.times+1, end/unit.Second, end%unit.Second/unit.Millisecond) //nolint:errcheck // buffered; Flush returns the error
		f.printed = nil
	default:
		begun = slices.Concat(last, begun)
	}
	f.period, f.times, f.last, f.begun = 0, 0, nil, nil
	for _, x := range begun {
		f.print(x)
	}
}

// print prints a line. The newest is the first in printed.
func (f *fold) print(x told) {
	fmt.Fprintln(f.out, scenario.FormatTraceLine(x.at, x.text)) //nolint:errcheck // buffered; Flush returns the error
	f.printed = slices.Insert(f.printed[:min(len(f.printed), longestGroup-1)], 0, x)
}
