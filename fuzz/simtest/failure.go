package simtest

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/report"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// failure is a shrunk run that breaks a property, with what happens in it.
type failure struct {
	outcome fuzz.Outcome
	// steps list the run line by line.
	steps string
	// story holds the last lines of what happens.
	story []string
	page  []byte
}

// explain shrinks a run and runs the result once more, to see what happens in it.
func explain(c *fuzz.Case, o fuzz.Outcome) *failure {
	s := shrinkCase(c, o)
	f := &failure{outcome: s.Outcome, steps: strings.TrimPrefix(s.Best.Annotated(), "castaway 1\n")}
	w, err := raftsim.New(s.Best.Config)
	if err != nil {
		panic(err) // it ran before
	}
	recorder := report.New()
	for _, more := w.NextStepTime(); more && w.Steps() < s.Outcome.Events; _, more = w.NextStepTime() {
		w.Step()
		recorder.Look(w)
		for i := range w.Events() {
			if line, ok := scenario.FormatEvent(&w.Events()[i]); ok {
				f.story = append(f.story, strings.TrimPrefix(line, "   "))
			}
		}
	}
	const last = 12
	f.story = f.story[max(0, len(f.story)-last):]
	var page bytes.Buffer
	err = recorder.WorldHTML(&page, report.Page{
		Title: o.Property, Steps: f.steps, Broken: &report.Broken{Property: o.Property, Detail: f.outcome.Detail},
	}, w)
	if err != nil {
		panic(err) // memory takes all
	}
	f.page = page.Bytes()
	return f
}

// String is the failure in words.
func (f *failure) String() string {
	return fmt.Sprintf("%s (%s)\nThe smallest run found in which that happens:\n%s\nIts last events:\n%s",
		f.outcome.Detail, f.outcome.Property, indent(strings.TrimSuffix(f.steps, "\n")), indent(strings.Join(f.story, "\n")))
}

func indent(text string) string { return "    " + strings.ReplaceAll(text, "\n", "\n    ") }
