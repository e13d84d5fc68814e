package simtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// Scenario runs a script in the [scenario language] with 100 seeds and judges each run as castaway run does. The
// version line is optional. A scenario that has a `seed` or `benign` statement describes one particular run, so it runs
// only once unless you pass [Seeds]. Each `variant` becomes a subtest.
//
// If runs fail, Scenario shrinks the first of them and prints the result. The test also fails if it tested nothing, or
// if one of its faults never happened in any run.
//
// [scenario language]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/scenario.md
func Scenario(t *testing.T, text string, options ...Option) {
	t.Helper()
	if clockChild.Task != nil { // this process only serves a later call of Run
		return
	}

	settings := readOptions(t, options, false)
	source := &source{text: text, call: callSite()}
	variants, problem := source.parse()
	if problem != "" {
		_, _ = fmt.Fprintln(t.Output(), problem)
		t.FailNow()
	}

	for _, v := range variants {
		test := func(t *testing.T) {
			t.Helper()
			s := &script{source: source, scenario: withBug(t, v.Scenario, settings.bug())}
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

// withBug returns s with the named bug in place of its own, unless the name is "".
func withBug(t *testing.T, s *scenario.Scenario, name string) *scenario.Scenario {
	t.Helper()
	if name == "" {
		return s
	}
	if !rule.IsStatement(name) {
		name = "bug " + name
	}

	s, err := s.WithoutBug().WithChanges(strings.Split(name, bugs.Separator))
	if err != nil {
		t.Fatalf("simtest: %v", err)
	}
	return s
}

// script is the test of one scenario.
type script struct {
	series
	source   *source
	scenario *scenario.Scenario
}

func (s *script) test(t *testing.T) {
	t.Helper()
	if isOneRun := s.scenario.Has("seed") || s.scenario.Config().Benign; isOneRun && s.seeds == nil {
		s.suite = seedtest.NewSuite[*seedtest.Outcome](seedtest.Plan{})
		s.testSeed(s.scenario.Config().Seed)
	} else {
		s.newSuite(t)
		s.suite.Run(gotest.Workers(), s.testSeed)
	}

	switch c := s.suite.Conclude(); c.Verdict {
	case seedtest.Failed:
		s.reportFailure(t, c.Cause.Seed)
	case seedtest.Invalid:
		t.Fatalf("simtest: %s", c.Cause.Reason)
	default:
	}
	if summary := s.conclude(t); summary != "" {
		t.Log(summary)
	}
}

// run runs sc with the user's checks.
func (s *script) run(sc *scenario.Scenario) (*scenario.Result, error) {
	return scenario.Run(sc, scenario.Options{Audit: func(w *raftsim.World) *linearize.Property {
		return runUserChecks(w, s.checks)
	}})
}

func (s *script) testSeed(seed uint64) {
	o := &seedtest.Outcome{Seed: seed, Verdict: seedtest.Passed}
	result, err := s.run(s.scenario.WithSeed(seed))
	if err != nil {
		o.Raise(seedtest.Invalid, err.Error())
		s.suite.Add(o)
		return
	}

	checks := result.Checks()
	if failure := checks.Failure(); failure != nil {
		o.Raise(seedtest.Failed, failure.Text, failure.Summary)
	}
	s.add(o, checks.Gaps(), result.CrossCheck)
}

// failureOf returns the check that makes sc fail, or the zero Check.
func (s *script) failureOf(sc *scenario.Scenario) check.Check {
	if result, err := s.run(sc); err == nil && result.Checks().Status() == check.Failed {
		return result.Checks().Deciding()
	}
	return check.Check{}
}

// reportFailure shrinks and prints the run with the given seed.
func (s *script) reportFailure(t *testing.T, seed uint64) {
	sc := s.scenario.WithSeed(seed)
	failure := s.failureOf(sc)
	s.fail(t, s.source.find(failure.Subject), seed, failure.Text)

	c := caseOf(sc)
	c.Check = func(w *raftsim.World) check.Facts { return checkRun(w, s.checks) }
	if o, _ := fuzz.Run(&c); failure.Kind == check.OfProperty && o.Property == failure.Subject {
		reportShrunk(t, &c, o)
		return
	}

	sc = s.removeFaults(sc, failure)
	report(t, smallestRun, new(caseOf(sc)), sc.Format(), nil)
}

func caseOf(s *scenario.Scenario) fuzz.Case {
	return fuzz.Case{Config: s.WithoutBug().Config(), Length: s.Length(), Bug: s.Bug()}
}

// removeFaults returns sc without the faults that make no difference to failure.
//
// The fuzzer's shrinker would go too far, since most expectations also fail in an empty run. For the same reason, the
// requests stay, and the expectation must keep finding the same wrong result.
func (s *script) removeFaults(sc *scenario.Scenario, failure check.Check) *scenario.Scenario {
	draft := sc.Draft().WithoutComments()
	timed := draft.Timed
	var removable []int
	for i, st := range timed {
		if _, isRequest := st.Action.(action.Invoke); !isRequest {
			removable = append(removable, i)
		}
	}

	try := func(kept []int) bool {
		draft.Timed = nil
		for i, st := range timed {
			if slices.Contains(kept, i) || !slices.Contains(removable, i) {
				draft.Timed = append(draft.Timed, st)
			}
		}

		smaller, err := draft.Parse()
		if err != nil || s.failureOf(smaller).Text != failure.Text {
			return false
		}
		sc = smaller
		return true
	}
	if try(removable) {
		minimize.List(removable, try)
	}
	return sc
}
