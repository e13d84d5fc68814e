package simtest

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// Scenario runs a script in the [scenario language] with 100 seeds, and checks the cluster, the history, and the
// expectations of each run. The version line is optional. A scenario that has a `seed` or `benign` statement describes
// one particular run, so it runs only once unless you pass [Seeds]. Each `variant` becomes a subtest.
//
// If runs fail, Scenario shrinks the first of them and prints the result. The test also fails if it tested nothing, or
// if one of its faults never happened in any run.
//
// When an expect line fails, shrinking removes only the faults that make no difference to what the line found. If the
// text has a mistake, the error points to its line in your Go file.
//
// [scenario language]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/scenario.md
func Scenario(t *testing.T, text string, options ...Option) {
	t.Helper()
	if clockChild.Task != nil { // this process only serves a later call of Run
		return
	}

	settings := readOptions(t, options, false)
	source := &source{call: callSite()}
	variants, err := source.parse(text)
	if err != nil {
		_, _ = fmt.Fprintln(t.Output(), err)
		t.FailNow()
	}

	for _, v := range variants {
		test := func(t *testing.T) {
			t.Helper()
			s := &script{source: source, scenario: settings.injectBug(t, v.Scenario)}
			s.settings, s.testName, s.callSite = settings, t.Name(), source.call
			s.test(t)
		}
		if v.Name == "" {
			test(t)
		} else {
			t.Run(v.Name, test)
		}
	}
}

// script is the test of one scenario.
type script struct {
	series
	source   *source
	scenario *scenario.Scenario
}

func (s *script) test(t *testing.T) {
	t.Helper()
	if err := bugs.RequireInjected(s.scenario.Config()); err != nil {
		t.Fatalf("simtest: NO VERDICT: %v", err)
	}

	testSeed := func(seed uint64) {
		defer func() { _ = recover() }() // abort has reported it
		observe(func() { s.testSeed(seed) }, func(_ any, problem string) { s.abort(t, seed, "the run "+problem) })
	}
	if isOneRun := s.scenario.Has("seed") || s.scenario.Config().Benign; isOneRun && s.seeds == nil {
		s.suite = seedtest.NewSuite[*result](seedtest.Plan{})
		testSeed(s.scenario.Config().Seed)
	} else {
		s.newSuite(t)
		s.suite.Run(gotest.Workers(), testSeed)
	}
	if s.isAborted {
		return
	}

	if c := s.suite.Conclude(); c.Verdict == seedtest.Failed {
		s.reportFailure(t, c.Cause.Seed)
	}
	if summary := s.conclude(t); summary != "" {
		t.Log(summary)
	}
}

// run runs sc and returns its checks. The user's checks come last, so that no `expect` line can allow their failure.
func (s *script) run(sc *scenario.Scenario) (check.List, crosscheck.Report) {
	r, _ := scenario.Run(sc, scenario.Options{}) // the parser has validated the configuration
	checks := r.Checks()
	if checks.Status() == check.Failed {
		return checks, r.CrossCheck
	}

	if p := runUserChecks(r.World, s.checks); p != nil {
		c := check.Check{Kind: check.OfProperty, Subject: string(p.Name), Result: p.Result, Reason: p.Reason}
		c.Summary = c.Subject + " is violated"
		c.Text = c.ExplainViolation()
		checks = append(checks, c)
	}
	return checks, r.CrossCheck
}

func (s *script) testSeed(seed uint64) {
	checks, porcupine := s.run(s.scenario.WithSeed(seed))
	r := &result{Seed: seed, Verdict: seedtest.Passed, gaps: checks.Gaps(), porcupine: porcupine}
	if failure := checks.Failure(); failure != nil {
		r.Raise(seedtest.Failed, failure.Text, failure.Summary)
	}
	s.suite.Add(r)
}

// failureOf returns the check that decides the run of sc.
func (s *script) failureOf(sc *scenario.Scenario) check.Check {
	checks, _ := s.run(sc)
	return checks.Deciding()
}

// reportFailure shrinks and prints the run with the given seed.
func (s *script) reportFailure(t *testing.T, seed uint64) {
	sc := s.scenario.WithSeed(seed)
	failure := s.failureOf(sc)
	s.fail(t, s.source.find(failure.Subject), seed, failure.Text)

	c, _ := fuzz.Parse(sc.String())
	c.Check = func(w *raftsim.World) check.Facts { return checkRun(w, s.checks) }
	if o, _ := fuzz.Run(&c); failure.Kind == check.OfProperty && o.Property == failure.Subject {
		reportShrunk(t, &c, o)
		return
	}

	text := s.removeFaults(sc.Draft().WithoutComments(), failure).String()
	c, _ = fuzz.Parse(text)
	report(t, smallestRun, &c, text, nil)
}

// removeFaults returns draft without the faults that make no difference to failure.
//
// The fuzzer's shrinker would go too far, since most expectations also fail in an empty run. For the same reason, the
// requests stay, and the expectation must keep finding the same wrong result.
func (s *script) removeFaults(draft scenario.Draft, failure check.Check) scenario.Draft {
	isNoRequest := func(st scenario.Statement) bool {
		_, isRequest := st.Action.(action.Invoke)
		return !isRequest
	}
	requests := len(draft.Without(isNoRequest).Timed)

	draft.Timed = minimize.List(draft.Timed, func(kept []scenario.Statement) bool {
		smaller := draft
		smaller.Timed = kept
		sc, err := smaller.Parse()
		return err == nil && len(smaller.Without(isNoRequest).Timed) == requests && s.failureOf(sc).Text == failure.Text
	})
	return draft
}
