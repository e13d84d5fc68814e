// Package simtest runs simulated clusters in Go tests.
//
// Run tries many seeds. If one fails, it shrinks the run to the few actions that matter, and prints them with the end
// of the trace and the command that repeats the seed:
//
//	func TestCounter(t *testing.T) {
//		simtest.Run(t, func(seed uint64) raftsim.Config {
//			config := raftsim.DefaultConfig(3)
//			config.Seed = seed
//			config.Clients = []raftsim.Client{
//				{Name: "ann", Timeout: unit.Second, Workload: &workload.CASCounter{Key: "n"}},
//			}
//			return config
//		})
//	}
//
// [The guide] continues with state machines and workloads of your own.
//
// [The guide]: https://github.com/castaway-kv/castaway/blob/main/docs/test/state-machines.md
package simtest

import (
	"fmt"
	"maps"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Option configures Run.
type Option func(*runner)

// Seeds makes Run test the seeds from 0 to n-1. The default is 100, or 10 with -short. Flags and variables such as
// -castaway.seeds and CASTAWAY_SEEDS take precedence; see docs/test/many-machines.md.
func Seeds(n int) Option { return func(r *runner) { r.seeds = n } }

// Check adds a check that is called at the end of each run. The function's name is reported as the violated property.
func Check(check func(*raftsim.World) error) Option {
	return func(r *runner) { r.checks = append(r.checks, check) }
}

// Run simulates the cluster that config returns for each seed, in parallel subtests, and waits for them. A subtest
// fails if the cluster violates a safety property, if the history is not linearizable, if a check returns an error, or
// if two runs of the same seed differ. The test also fails if nothing was tested: if each seed has a fault that Raft is
// not designed to survive, or has neither a request nor a check.
//
// A configuration without a schedule gets random faults of all kinds for five seconds. Then the cluster must recover,
// and the run ends with the checks. A schedule can end its faults with a Settle action; without one, they end a second
// after its last action.
//
// Run calls config several times for each seed, from several goroutines: it must return new values each time.
func Run(t *testing.T, config func(seed uint64) raftsim.Config, options ...Option) {
	t.Helper()
	_, file, line, _ := runtime.Caller(1)
	r := &runner{
		testName: t.Name(),
		callSite: fmt.Sprintf("%s:%d", filepath.Base(file), line),
		seeds:    gotest.DefaultSeeds(100),
		config:   config,
	}
	for _, option := range options {
		option(r)
	}

	r.suite = gotest.NewSuite[*seedtest.Outcome](t, r.seeds)
	r.suite.KeepGoing = true // another seed may violate another property
	gotest.RunSubtests(t, r.suite, r.testSeed)
	r.summarize(t)
}

// runner holds the settings of one simulation test, and its results.
type runner struct {
	testName string
	// callSite is the file and line at which the user's test called Run. It is saved because failures are reported
	// from other goroutines, where t.Helper can't find it.
	callSite string
	seeds    int
	config   func(uint64) raftsim.Config
	checks   []func(*raftsim.World) error

	// The signature of a failure in suite is the violated property.
	suite *seedtest.Suite[*seedtest.Outcome]
	// reported is the set of properties whose violation has been printed.
	reported sync.Map
}

// testSeed simulates and checks seed, and reruns it to verify determinism. Only the first seed that violates each
// property fails t; later seeds are skipped.
func (r *runner) testSeed(t *testing.T, seed uint64) {
	t.Helper()
	c := r.newCase(seed)
	o, err := fuzz.Run(&c)
	if err != nil {
		r.suite.Add(&seedtest.Outcome{Seed: seed, Verdict: seedtest.Invalid})
		t.Fatal(err)
	}
	if hashAfter(r.newCase(seed).Config, o.Events) != o.Hash {
		o.Property, o.Detail = nondeterministic, r.describeDivergence(seed)
	}
	r.suite.Add(r.assess(seed, &o))

	switch _, isReported := r.reported.LoadOrStore(o.Property, nil); {
	case o.Property == "":
	case isReported:
		t.Skipf("seed %d: %s (%s): already reported for another seed", seed, o.Detail, o.Property)
	case o.Property == nondeterministic, o.Property == undecided:
		r.fail(t, seed, o.Property+": "+o.Detail)
	default:
		f := explainFailure(&c, o)
		r.fail(t, seed, fmt.Sprintf("%v\nReport: %s", f, gotest.SaveReport(t, ".html", f.html)))
	}
}

// fail fails t with message, and prints the command that reruns the test with only this seed.
func (r *runner) fail(t *testing.T, seed uint64, message string) {
	message += "\nTo repeat it: " + gotest.Command(r.testName, gotest.SeedFlag(seed))
	_, _ = fmt.Fprintf(t.Output(), "%s: seed %d: %s\n", r.callSite, seed, strings.TrimSpace(indent(message)))
	t.Fail()
}

// assess returns the verdict of a run.
func (r *runner) assess(seed uint64, o *fuzz.Outcome) *seedtest.Outcome {
	result := &seedtest.Outcome{Seed: seed, Verdict: seedtest.Passed}
	switch {
	case o.Property == undecided:
		result.Raise(seedtest.Undecided, o.Detail)
	case o.Property != "":
		result.Raise(seedtest.Failed, o.Detail, o.Property)
	case o.Excuse != "":
		result.Raise(seedtest.Untested, "no check applies after a fault beyond the model: "+o.Excuse)
	case o.Operations == 0 && len(r.checks) == 0:
		result.Raise(seedtest.Untested, "no client has sent a request")
	}
	return result
}

// summarize logs how many seeds have passed, or have violated each property.
func (r *runner) summarize(t *testing.T) {
	t.Helper()
	if c := gotest.Conclude(t, "simtest", r.suite); c.Verdict == seedtest.Passed {
		t.Logf("simtest: %s passed.", english.Count(len(c.Tested), "seed"))
	}

	results := r.suite.Results()
	violations := map[string]int{}
	for _, o := range results {
		if o.Verdict == seedtest.Failed {
			// The signature of a failure is the violated property.
			violations[o.Signature[0]]++
		}
	}
	for _, property := range slices.Sorted(maps.Keys(violations)) {
		t.Logf("%d of %d seeds fail: %s", violations[property], len(results), property)
	}
}

const (
	// faultPhaseLength is how long random faults are injected.
	faultPhaseLength = 5 * unit.Second
	// settleAfter is the delay between the last action of a user's schedule and the repair of all faults.
	settleAfter = unit.Second
	// settleWithin is how long the cluster may take to recover after all faults have been repaired.
	settleWithin = 30 * unit.Second
)

// newCase returns the test case for seed. It adds random faults if the user's schedule is empty, and a final recovery
// phase (action.Settle) if the schedule has none.
func (r *runner) newCase(seed uint64) fuzz.Case {
	config := r.config(seed)
	if len(config.Schedule) == 0 {
		config.Schedule = generate.Faults(&config, faultPhaseLength, mix.NewSource(seed))
	}

	var last, length unit.Time
	for _, s := range config.Schedule {
		last = max(last, s.At)
		if a, ok := s.Action.(action.Settle); ok {
			length = max(length, s.At+a.Within)
		}
	}
	if length == 0 {
		end := action.Scheduled{At: last + settleAfter, Action: action.Settle{Within: settleWithin}}
		config.Schedule = append(slices.Clip(config.Schedule), end)
		length = end.At + settleWithin
	}

	check := func(w *raftsim.World) (property, detail string) { return checkRun(w, r.checks) }
	return fuzz.Case{Config: config, Length: length, Check: check}
}
