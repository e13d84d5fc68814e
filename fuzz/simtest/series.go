package simtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// series holds the runs of one call of Scenario or Run.
type series struct {
	settings
	testName string
	// callSite is saved because failures are reported from other goroutines, where t.Helper can't find it.
	callSite position
	// The signature of a failure in suite says what failed, such as the violated property.
	suite *seedtest.Suite[*result]
	// isAborted is set once a run has ended the test. A run may use it only after suite.AwaitTurn.
	isAborted bool
}

// result is the outcome of one run.
type result struct {
	seedtest.Outcome
	// gaps holds the checks that the run hasn't made.
	gaps      []check.Gap
	porcupine crosscheck.Report
}

// These are warnings about a test that passes.
const (
	notChecked       = "simtest: warning: Not checked: "
	porcupineWarning = notChecked + "porcupine's second opinion, because it reached no verdict within its limits."
)

// newSuite selects the seeds.
func (s *series) newSuite(t *testing.T) {
	t.Helper()
	count := gotest.DefaultSeeds(100)
	if s.seeds != nil {
		count = *s.seeds
	}
	s.suite = gotest.NewSuite[*result](t, count)
	s.suite.KeepGoing = true   // another seed may violate another property
	s.suite.StartsAlone = true // so that a global map is reported before parallel writes to it end the process
}

// hasVerdict reports whether porcupine has decided a history that wasn't empty.
func hasVerdict(r crosscheck.Report) bool {
	return r.Porcupine.Result != linearize.Undecided && r.Porcupine.Operations > 0
}

// fail fails t with a message about the given line, and prints the command that reruns the test with only this seed.
func (s *series) fail(t *testing.T, at position, seed uint64, message string) {
	message = strings.TrimSpace(message) + "\nTo reproduce: " + gotest.Command(s.testName, gotest.SeedFlag(seed))
	_, _ = fmt.Fprintf(t.Output(), "%v: seed %d: %s\n", at, seed, strings.TrimSpace(indent(message)))
	t.Fail()
}

// abort ends the test because of a problem that would make later runs meaningless, unless a lower seed has already done
// so. How many of those runs have begun is a matter of timing, so none of their results may be printed.
func (s *series) abort(t *testing.T, seed uint64, problem string) {
	s.suite.AwaitTurn(seed)
	if !s.isAborted {
		s.isAborted = true
		s.suite.Stop()
		s.fail(t, s.callSite, seed, problem)
	}
}

// conclude returns the summary of a series that has passed. Otherwise, it reports how many runs have failed in each
// way or why there is no verdict, and returns "". The series must not have been aborted.
func (s *series) conclude(t *testing.T) (summary string) {
	t.Helper()
	c := gotest.Conclude(t, "simtest", s.suite)
	results := s.suite.Results()

	failures := map[string]int{}
	verdicts, hasGivenUp := 0, false
	for _, r := range results {
		if r.Verdict == seedtest.Failed {
			failures[r.Signature[0]]++
		}
		if hasVerdict(r.porcupine) {
			verdicts++
		}
		hasGivenUp = hasGivenUp || r.porcupine.Porcupine.Result == linearize.Undecided
	}

	for _, failure := range slices.Sorted(maps.Keys(failures)) {
		t.Logf("%d of %d runs fail: %s", failures[failure], len(results), failure)
	}
	if c.Verdict != seedtest.Passed {
		return ""
	}

	// A fault counts only if it has happened in a run that tested something.
	var tally check.Tally
	for _, r := range c.Tested {
		tally.Add(r.Seed, r.gaps)
	}
	if g := tally.Missing(); g != nil {
		t.Errorf("simtest: NO VERDICT: %v", g)
		return ""
	}

	for _, g := range tally.Groups {
		gotest.Announce(t, "simtest: ?  "+g.String())
	}
	if verdicts == 0 && hasGivenUp {
		gotest.Announce(t, porcupineWarning)
	}
	return fmt.Sprintf("simtest: %s passed. Porcupine reached a verdict in %s of %s.",
		english.Count(len(c.Tested), "run"), english.Number(verdicts), english.Number(len(results)))
}
