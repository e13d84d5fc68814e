package simtest

import (
	"bytes"
	"fmt"
	"math"
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/runpage"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// shrunkFailure is a minimized run that violates a property.
type shrunkFailure struct {
	outcome fuzz.Outcome
	// steps is the run as annotated scenario text.
	steps string
	// traceTail holds the last lines of the trace.
	traceTail []string
	evidence  []trace.Table
	html      []byte
}

// explainFailure shrinks a failing case, and replays the result to record its trace and HTML report.
func explainFailure(c *fuzz.Case, o fuzz.Outcome) *shrunkFailure {
	s := shrinkCase(c, o)
	_, steps, _ := strings.Cut(s.Best.Annotated(), "\n") // the first line is only the language's version
	f := &shrunkFailure{outcome: s.Outcome, steps: steps}

	w, err := raftsim.New(s.Best.Config)
	if err != nil {
		panic(err) // the shrinker has already run this configuration
	}
	recorder := runpage.New()
	for w.Steps() < s.Outcome.Events && w.HasStepBy(math.MaxInt64) {
		w.Step()
		recorder.Observe(w)
		for i := range w.Events() {
			if line, ok := scenario.FormatEvent(&w.Events()[i]); ok {
				f.traceTail = append(f.traceTail, strings.TrimPrefix(line, "   "))
			}
		}
	}
	const maxTailLines = 12
	f.traceTail = f.traceTail[max(0, len(f.traceTail)-maxTailLines):]
	f.evidence = w.Evidence()

	var page bytes.Buffer
	err = recorder.WorldHTML(&page, runpage.Page{
		Title: o.Property, Steps: f.steps,
		Violation: &runpage.Violation{Property: o.Property, Detail: f.outcome.Detail},
	}, w)
	if err != nil {
		panic(err) // writing to a bytes.Buffer can't fail
	}
	f.html = page.Bytes()
	return f
}

// String formats the failure for the test's output.
func (f *shrunkFailure) String() string {
	text := fmt.Sprintf("The smallest failing run found:\n%s\nIts last events:\n%s",
		indent(strings.TrimSuffix(f.steps, "\n")), indent(strings.Join(f.traceTail, "\n")))
	return strings.TrimSuffix(text+"\n"+trace.FormatTables(f.evidence, ""), "\n")
}

// indent prefixes every line of text with spaces.
func indent(text string) string { return "    " + strings.ReplaceAll(text, "\n", "\n    ") }
