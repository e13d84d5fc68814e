package run

import (
	"fmt"
	"math"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// abridgeChecks keeps the first few checks of each kind and result, and counts the others.
func abridgeChecks(checks check.List) (kept check.List) {
	const maxSimilar = 20
	type group struct {
		kind   check.Kind
		result linearize.PropertyResult
	}
	total, seen := map[group]int{}, map[group]int{}
	for _, c := range checks {
		total[group{c.Kind, c.Result}]++
	}

	for _, c := range checks {
		g := group{c.Kind, c.Result}
		seen[g]++
		if seen[g] == maxSimilar && total[g] > maxSimilar {
			c.Text = fmt.Sprintf("… %s more like these (-v prints all)", english.Number(total[g]-maxSimilar+1))
		}
		if seen[g] <= maxSimilar {
			kept = append(kept, c)
		}
	}
	return kept
}

// verbosePrinter prints each event that has a sentence while the run goes on, and then the checks.
type verbosePrinter struct {
	out *terminal.Printer
	// captions holds the scenario's captions that are not due yet.
	captions []scenario.Caption
}

// event implements printer.
func (p *verbosePrinter) event(e *trace.Event) {
	if text, ok := sentenceOf(e); ok {
		p.printCaptions(e.Time)
		p.printLine(e.Time, terminal.Span{Text: terminal.ShortenValues(text), Style: styleOf(e)})
	}
}

// end implements printer.
func (p *verbosePrinter) end(o *outcome) error {
	p.printCaptions(math.MaxInt64)
	return printChecks(p.out, o, o.Checks())
}

// printCaptions prints the captions that are due by the simulated time now.
func (p *verbosePrinter) printCaptions(now unit.Time) {
	for len(p.captions) > 0 && p.captions[0].At <= now {
		p.printLine(p.captions[0].At, formatCaption(p.captions[0]))
		p.captions = p.captions[1:]
	}
}

func (p *verbosePrinter) printLine(at unit.Time, text terminal.Span) {
	label := fmt.Sprintf("%4d.%06d s  ", int64(at/unit.Second), int64(at%unit.Second/unit.Microsecond))
	p.out.Item(terminal.Span{Text: label, Style: terminal.Routine}, text)
}

func formatCaption(c scenario.Caption) terminal.Span {
	return terminal.Span{Text: "— " + escape.Line(c.Text), Style: terminal.Strong}
}

// printChecks prints the evidence of a violation, if any, and then the notes and the checks of a run.
func printChecks(out *terminal.Printer, o *outcome, checks check.List) error {
	for _, t := range o.World.Evidence() {
		out.Heading(t.Title)
		out.Table(t.MarkedHeader(), t.Rows)
		if t.Legend != "" {
			out.Item(terminal.Span{Text: "  "}, terminal.Span{Text: t.Legend, Style: terminal.Routine})
		}
	}

	out.Break()
	for _, note := range o.notes {
		out.Text(note)
	}
	for _, c := range checks {
		out.Check(c.Result, terminal.ShortenValues(c.Text))
	}
	return out.Flush()
}
