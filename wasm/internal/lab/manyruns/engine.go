// Package manyruns runs experiments for the lab's "Many runs" tab. The page opens the same scenario in several engines,
// each in a worker. One collects and summarizes the runs that the others execute, so it responds
// however long a run takes.
package manyruns

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/plot"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// Engine holds one experiment. The zero value is ready to use.
type Engine struct {
	scenario *scenario.Scenario
	variants []scenario.Variant
	period   experiment.Period
	// runs has the collected runs of each variant.
	runs [][]experiment.Run
}

// record is the content of [Run.Record].
type record struct {
	Variant int
	Run     experiment.Run
}

// Do executes a command.
func (e *Engine) Do(c *Command) Response {
	r, err := e.dispatch(c)
	if err != nil {
		return Response{Problem: protocol.NewProblem(err)}
	}
	return r
}

func (e *Engine) dispatch(c *Command) (r Response, err error) {
	if c.Kind != CmdOpen && c.Kind != CmdOutline && !e.hasVariant(c.Variant) {
		return r, fmt.Errorf("variant %d is not open", c.Variant)
	}

	switch c.Kind {
	case CmdOpen:
		r.Outline, err = e.open(c.Text)
	case CmdOutline:
		r.Outline, err = new(Engine).open(c.Text)
	case CmdRun:
		r.Run, err = e.run(c.Variant, uint64(c.Seed))
	case CmdCollect:
		err = e.collect(c.Records)
		r.Summaries = e.summarize()
		r.Gaps, r.NoVerdict = e.findGaps()
	case CmdCSV:
		r.Text, err = e.formatCSV()
	case CmdReplay:
		s := e.variants[c.Variant].Scenario.WithSeed(uint64(c.Seed))
		r.Text = s.String()
		r.Start = int64(e.period.Start)
	case CmdShare:
		if r.Text = (&link.Link{Scenario: e.scenario}).String(); len(r.Text) > link.MaxText {
			err = errors.New("the link would be too long: share the scenario's text instead")
		}
	default:
		err = fmt.Errorf("there is no command %q", c.Kind)
	}
	return r, err
}

func (e *Engine) hasVariant(i int) bool { return i >= 0 && i < len(e.variants) }

func (e *Engine) open(text string) (*Outline, error) {
	s, err := scenario.Parse(text)
	if err != nil {
		return nil, err
	}
	variants, err := s.Variants()
	if err != nil {
		return nil, err
	}
	*e = Engine{s, variants, experiment.PeriodOf(s), make([][]experiment.Run, len(variants))}

	outline := &Outline{
		Description: s.Draft().Description(), HasVariants: s.Has("variant"), Measures: experiment.MeasureNames[:],
	}
	for _, v := range variants {
		outline.Variants = append(outline.Variants, cmp.Or(v.Name, "all runs"))
		outline.ExpectsOtherVerdict = outline.ExpectsOtherVerdict || v.Scenario.ExpectsOtherVerdict()
	}
	return outline, nil
}

func (e *Engine) run(variant int, seed uint64) (*Run, error) {
	r := experiment.Execute(e.variants[variant].Scenario, e.period, seed)
	encoded, err := json.Marshal(record{variant, r})
	run := &Run{
		Operations: r.Coverage.Operations - r.Coverage.Unknown, SerializableReads: r.Coverage.Serializable,
		Record: string(encoded),
	}
	for m := range experiment.NumMeasures {
		run.Values = append(run.Values, plot.ValueOf(&r, m))
	}
	return run, err
}

func (e *Engine) collect(records []string) error {
	for _, encoded := range records {
		var r record
		if json.Unmarshal([]byte(encoded), &r) != nil || !e.hasVariant(r.Variant) {
			return fmt.Errorf("this run is not part of the experiment: %s", encoded)
		}
		e.runs[r.Variant] = append(e.runs[r.Variant], r.Run)
	}
	return nil
}

func (e *Engine) summarize() [][]plot.Summary {
	summaries := make([][]plot.Summary, len(e.runs))
	for i, runs := range e.runs {
		for m := range experiment.NumMeasures {
			summaries[i] = append(summaries[i], plot.Summarize(runs, m))
		}
	}
	return summaries
}

func (e *Engine) findGaps() (lines []string, noVerdict string) {
	for i, v := range e.variants {
		gaps := experiment.FindGaps(v.Name, e.runs[i])
		lines = append(lines, gaps.Lines...)
		noVerdict = cmp.Or(noVerdict, gaps.NoVerdict)
	}
	return lines, noVerdict
}

func (e *Engine) formatCSV() (string, error) {
	rows := [][]string{experiment.Columns}
	for i, v := range e.variants {
		for _, r := range e.runs[i] {
			rows = append(rows, r.Cells(v.Name))
		}
	}

	var text strings.Builder
	err := csv.NewWriter(&text).WriteAll(rows)
	return text.String(), err
}
