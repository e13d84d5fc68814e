package simtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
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
	suite *seedtest.Suite[*seedtest.Outcome]

	mu sync.Mutex
	// gaps holds the checks that each seed hasn't made.
	gaps map[uint64][]check.Gap
	// porcupineVerdicts counts the runs in which porcupine has decided a history with at least one operation.
	porcupineVerdicts int
	// hasPorcupineGivenUp is set if it has left a history undecided.
	hasPorcupineGivenUp bool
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
	s.suite = gotest.NewSuite[*seedtest.Outcome](t, count)
	s.suite.KeepGoing = true // another seed may violate another property
}

// add records the results of a run.
func (s *series) add(o *seedtest.Outcome, gaps []check.Gap, porcupine crosscheck.Report) {
	s.suite.Add(o)

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.gaps == nil {
		s.gaps = map[uint64][]check.Gap{}
	}
	s.gaps[o.Seed] = gaps
	if hasVerdict(porcupine) {
		s.porcupineVerdicts++
	}
	if porcupine.Porcupine.Result == linearize.Undecided {
		s.hasPorcupineGivenUp = true
	}
}

// hasVerdict reports whether porcupine has decided a history that wasn't empty.
func hasVerdict(r crosscheck.Report) bool {
	return r.Porcupine.Result != linearize.Undecided && r.Porcupine.Operations > 0
}

// fail fails t with a message about the given line, and prints the command that reruns the test with only this seed.
func (s *series) fail(t *testing.T, at position, seed uint64, message string) {
	message += "\nTo reproduce: " + gotest.Command(s.testName, gotest.SeedFlag(seed))
	_, _ = fmt.Fprintf(t.Output(), "%v: seed %d: %s\n", at, seed, strings.TrimSpace(indent(message)))
	t.Fail()
}

// conclude returns the summary of a series that has passed. Otherwise, it reports how many runs have failed in each
// way or why there is no verdict, and returns "".
func (s *series) conclude(t *testing.T) (summary string) {
	t.Helper()
	c := gotest.Conclude(t, "simtest", s.suite)
	results := s.suite.Results()
	if c.Verdict == seedtest.Passed && s.reportGaps(t) {
		if s.porcupineVerdicts == 0 && s.hasPorcupineGivenUp {
			gotest.Announce(t, porcupineWarning)
		}
		return fmt.Sprintf("simtest: %s passed. Porcupine reached a verdict in %s of %s.",
			english.Count(len(c.Tested), "run"), english.Number(s.porcupineVerdicts), english.Number(len(results)))
	}

	failures := map[string]int{}
	for _, o := range results {
		if o.Verdict == seedtest.Failed {
			failures[o.Signature[0]]++
		}
	}
	for _, failure := range slices.Sorted(maps.Keys(failures)) {
		t.Logf("%d of %d runs fail: %s", failures[failure], len(results), failure)
	}
	return ""
}

// reportGaps lists what some runs have left unchecked, such as a fault that didn't happen. If that leaves the series
// without a verdict, it fails t and returns false.
func (s *series) reportGaps(t *testing.T) bool {
	t.Helper()
	var tally check.Tally
	for _, seed := range slices.Sorted(maps.Keys(s.gaps)) {
		tally.Add(seed, s.gaps[seed])
	}

	if g := tally.Missing(); g != nil {
		t.Errorf("simtest: NO VERDICT: %v", g)
		return false
	}
	for _, g := range tally.Groups {
		gotest.Announce(t, "simtest: ?  "+g.String())
	}
	return true
}
