package simtest

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/crosscheck/picture"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/runpage"
)

// smallestRun is the heading of a report about a shrunk run.
const smallestRun = "The smallest failing run found"

// reportShrunk shrinks c, which has failed with outcome o, and reports the result.
func reportShrunk(t TB, c *fuzz.Case, o fuzz.Outcome) {
	s := shrinkCase(c, o)
	violation := &runpage.Violation{Property: s.Outcome.Property, Detail: s.Outcome.Detail, Excuse: s.Outcome.Excuse}
	report(t, smallestRun, &s.Best, s.Best.Annotated(), violation)
}

// report prints a failed run, c, and saves the files that explain it. text is the run as a scenario, which may contain
// the names of Go types. violation is nil if an assertion or an expectation has failed.
func report(t TB, heading string, c *fuzz.Case, text string, violation *runpage.Violation) {
	recorder := runpage.New()
	w, lastEvents := replay(c, recorder)
	page := runpage.Page{Title: t.Name(), Violation: violation}

	// Writing a page to a buffer can't fail.
	var html bytes.Buffer
	s, result := replayScenario(text, w)
	if s != nil {
		heading += " (hash " + result.Hash() + ")"
		_ = recorder.HTML(&html, page, s, result)
	} else {
		_, text, _ = strings.Cut(text, "\n") // without the version line, it doesn't pose as a scenario
		page.Steps = text
		_ = recorder.WorldHTML(&html, page, w)
	}

	var out strings.Builder
	fmt.Fprintf(&out, "%s:\n%s\n", heading, indent(strings.TrimSuffix(text, "\n")))
	fmt.Fprintf(&out, "Its last events:\n%s\n", indent(strings.Join(lastEvents, "\n")))
	out.WriteString(trace.FormatTables(w.Evidence(), ""))

	// The page comes first, because the first report goes to the file that -castaway.report names.
	fmt.Fprintln(&out, "HTML report:", gotest.SaveReport(t, ".html", html.Bytes()))
	if drawing := drawViolation(w); drawing != nil {
		fmt.Fprintln(&out, "Porcupine's visualization:", gotest.SaveReport(t, ".porcupine.html", drawing))
	}
	if s != nil {
		file := syntax.ShellQuote(gotest.SaveReport(t, ".scenario", []byte(text)))
		fmt.Fprintf(&out, "To replay it: castaway run %s\nTo watch it: castaway play %[1]s\n", file)
		if result.OK() {
			out.WriteString("The replay passes, because it doesn't include your test's assertions.\n")
		}
	}
	_, _ = fmt.Fprintln(t.Output(), indent(strings.TrimSuffix(out.String(), "\n")))
}

// replay runs c again for recorder, and returns its end and the last lines of its trace.
func replay(c *fuzz.Case, recorder *runpage.Recorder) (w *raftsim.World, lastEvents []string) {
	const maxEvents = 12
	w = c.Replay(func(w *raftsim.World) {
		for w.HasStepBy(c.Length) {
			w.Step()
			recorder.Observe(w)
			for i := range w.Events() {
				if line, ok := scenario.FormatEvent(&w.Events()[i]); ok {
					lastEvents = append(lastEvents, strings.TrimPrefix(line, "   "))
				}
			}
		}
	})
	return w, lists.Last(lastEvents, maxEvents)
}

// replayScenario runs text as castaway run does. It returns nil unless that reproduces w, which the user's own code can
// prevent.
func replayScenario(text string, w *raftsim.World) (*scenario.Scenario, *scenario.Result) {
	s, err := scenario.ParseLong(text)
	if err != nil {
		return nil, nil
	}
	result, err := fuzz.RunScenario(s, scenario.Options{})
	if err != nil || result.World.Hash() != w.Hash() {
		return nil, nil
	}
	return s, result
}

// drawViolation returns porcupine's visualization of w's history if either checker finds that it isn't linearizable.
// It returns nil otherwise, or if porcupine has no verdict.
func drawViolation(w *raftsim.World) []byte {
	v := check.Run(w)
	draw := func(c *crosscheck.Checker, history linearize.History, own linearize.Result) []byte {
		if c.Compare(own).Porcupine.Result != linearize.Violation && own != linearize.Violation {
			return nil
		}
		page, _ := picture.Draw(c, func(op int) string { return w.Config().Clients[history[op].Client].Name })
		return page
	}

	store := check.StoreHistory(v.History)
	page := draw(crosscheck.ForStore(store), store, v.Store.Result)
	if page == nil && check.HasCommandLog(&v) {
		page = draw(check.CommandCrossChecker(w), v.History, v.Commands.Result)
	}
	return page
}

// indent prefixes every line of text with spaces.
func indent(text string) string { return "    " + strings.ReplaceAll(text, "\n", "\n    ") }
