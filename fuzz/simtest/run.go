package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// Run calls config for each seed and simulates the resulting cluster under faults. The runs are parallel subtests, and
// Run waits for all of them. Because it calls config several times per seed, from several goroutines, config must
// create new workloads and a new state machine each time.
//
// A run fails in these cases:
//   - The cluster violates one of Raft's safety properties or doesn't recover from the faults.
//   - The clients' history is not linearizable: a single copy of the data could not have given those responses.
//   - Castaway's checker and porcupine disagree about that, which is a bug in Castaway.
//   - A function passed to [Check] returns an error.
//   - Two runs with the same seed differ.
//   - Your code panics.
//
// The test also fails if no run tested anything, or if a fault in Config.Schedule never happened in any run. A run
// tests nothing if it has neither a Check nor a request with a response, or if it fails only because of a fault that
// Raft is not designed to survive.
//
// # Faults
//
// If Config.Schedule is empty, Run injects random faults of all kinds for five seconds of virtual time. Then the
// cluster must recover. In some runs, it must first do so while a minority of the members is still faulty.
//
// If you set Config.Schedule, end your faults with an action.Settle. Otherwise, Run ends them one second after the last
// action. The workloads stop about a second later, unless you set Settle.DrainAfter.
//
// With some seeds, a scheduled action might be impossible, such as isolating the leader before there is one. The test
// lists the skipped actions with their seeds. If an action is skipped in every run, the test fails with NO VERDICT.
//
// If Config.Network.Reorder is 0, three out of four runs reorder all messages.
//
// To exercise snapshots, Run gives Config.Snapshots.Every and Keep small values that vary by seed, unless you have
// changed them from those of [raftsim.DefaultConfig]. The members then take a snapshot every 5 to 150 entries.
//
// # State machines
//
// If Config.Machine is set, Run also replays the requests of each run on the state machine alone. The results must not
// depend on the clock or on calls to Query, Save, Clone, and Restore. The test fails if the state never changed, or if
// one of the machine's methods was never called, except that Run only prints a warning if no client sends a query. If
// commands contain dates, take them from [Now].
//
// With a Config.Machine, some runs also have a phase before the random faults in which commands take effect long
// after their clients have timed out.
//
// To vary the clock, each run starts a child process that executes your test up to this call to Run. If you call Run
// in a loop, give each call its own subtest.
func Run(t *testing.T, config func(seed uint64) raftsim.Config, options ...Option) {
	t.Helper()
	r := &runner{call: gotest.IdentifyCall(t), config: config, calls: map[string]int{}}
	r.settings, r.testName, r.callSite = readOptions(t, options, false), t.Name(), callSite()
	r.newAuditor = func(seed uint64, p *probe) *auditor { return &r.newMachineSubject(seed, p).auditor }
	if r.serveClockTask(t) {
		return
	}

	r.newSuite(t)
	gotest.RunSubtests(t, r.suite, r.testSeed)
	if r.isAborted {
		return
	}
	if summary := r.conclude(t); summary != "" {
		r.reportPass(t, summary)
	}
}

// runner is one call of Run.
type runner struct {
	auditSeries
	config func(uint64) raftsim.Config

	// reported lists the problems that have been printed. A run may use it only after suite.AwaitTurn.
	reported []string
	// hasQueries is set once a client has sent a query to the user's state machine.
	hasQueries atomic.Bool
	// hasSettled is set once the cluster has recovered in some seed.
	hasSettled atomic.Bool
	// hasChanged is set once a command has changed the state of the user's state machine.
	hasChanged atomic.Bool

	mu sync.Mutex
	// calls counts the calls of the user's state machine by method. It is empty if there is no such machine.
	calls map[string]int
	// unsaved lists the fields of the state machine that snapshots have lost without affecting any result.
	unsaved []string
}

func (r *runner) testSeed(t *testing.T, seed uint64) {
	p := newProbe()
	defer r.addCalls(p)
	r.guard(t, seed, p, func() error { return r.checkSeed(t, seed, p) })
}

// guard runs check in the subtest of a seed, and ends the whole test if that returns an error or doesn't return.
func (s *series) guard(t *testing.T, seed uint64, p *probe, check func() error) {
	observe(func() {
		if err := check(); err != nil {
			s.abort(t, seed, err.Error())
			t.SkipNow() // t has failed, unless a lower seed has ended the test
		}
	}, func(_ any, problem string) {
		if !t.Skipped() {
			s.abort(t, seed, cmp.Or(p.exit, "the run "+problem))
			t.SkipNow() // or package testing would end the process
		}
	})
}

// checkSeed simulates seed, audits the state machine with the requests of that run, and then checks the cluster. It
// returns an error if seed can't be run, or if other seeds would only add symptoms of what it has found.
func (r *runner) checkSeed(t *testing.T, seed uint64, p *probe) error {
	if err := new(r.config(seed)).Validate(); err != nil {
		return err
	}
	w, err := simulate(new(r.newCase(seed)), p)
	if err != nil {
		return err
	}
	if lacksMachine(w) {
		return errNoMachine
	}

	if hasSent(w, true) {
		r.hasQueries.Store(true)
	}

	memberFailure := p.lastFailure
	if w.Config().Machine != nil && len(w.Excuses()) == 0 {
		if finding := r.auditMachine(t, seed, p, w); finding != "" {
			return errors.New(finding)
		}
	}
	return r.testCluster(t, seed, w, memberFailure)
}

// auditMachine returns a finding about the state machine, given the requests of w, or "".
func (r *runner) auditMachine(t *testing.T, seed uint64, p *probe, w *raftsim.World) string {
	a := r.newMachineSubject(seed, p)
	checkClock := func(script []step) string { return r.auditClockInChild(t, seed, script) }
	if finding := a.auditRequests(w, mix.NewSource(seed), checkClock); finding != "" {
		return finding
	}

	r.hasChanged.CompareAndSwap(false, a.hasChanged)
	unsaved := a.unsavedFields(w)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unsaved = slices.Compact(slices.Sorted(slices.Values(append(r.unsaved, unsaved...))))
	return ""
}

// testCluster runs seed again with all checks, and compares it with the first run. memberFailure is the probe's
// lastFailure after that run.
func (r *runner) testCluster(t *testing.T, seed uint64, first *raftsim.World, memberFailure string) error {
	c := r.newCase(seed)
	result := &result{Seed: seed, Verdict: seedtest.Passed}
	observed := c
	observed.Check = func(w *raftsim.World) check.Facts {
		facts := c.Check(w)
		result.porcupine = facts.CrossCheck
		return facts
	}
	var checks check.List
	o, err := fuzz.RunWith(&observed, fuzz.Options{OnChecks: func(l check.List) { checks = l }})
	if err != nil {
		return err
	}
	if o.Hash != first.Hash() {
		detail := r.describeDivergence(seed)
		if v := first.Violation(); v != nil {
			detail += "\nIn the original run, " + v.Error()
		}
		return fmt.Errorf("your workload or state machine is not deterministic: %s\n%s", detail, memberFailure)
	}

	r.hasSettled.CompareAndSwap(false, o.Settled)
	r.assess(result, &o, checks)
	r.suite.Add(result)
	if result.Verdict < seedtest.Undecided {
		return nil
	}

	// Only the lowest seed with each problem is printed, whichever finishes first.
	problem := cmp.Or(o.Property, "undecided")
	r.suite.AwaitTurn(seed)
	if r.isAborted || slices.Contains(r.reported, problem) {
		t.Skipf("seed %d: %s: a lower seed has already failed", seed, problem)
	}
	r.reported = append(r.reported, problem)

	finding := fmt.Sprintf("%s (%s)", o.Detail, problem)
	r.fail(t, r.callSite, seed, finding+"\n"+memberFailure)
	if result.Verdict == seedtest.Failed {
		if !testing.Verbose() { // go test holds the output back until the test ends
			gotest.Announce(t, finding+"; shrinking the run")
		}
		reportShrunk(t, &c, o)
	}
	return nil
}

func (r *runner) addCalls(p *probe) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for method, n := range p.calls {
		r.calls[method] += n
	}
}

// assess sets the verdict and the gaps of a run's result.
func (r *runner) assess(result *result, o *fuzz.Outcome, checks check.List) {
	// Skipped faults are judged across all runs, and the other checks one run at a time.
	result.gaps = slices.DeleteFunc(checks.Gaps(), func(g check.Gap) bool { return g.Kind != check.OfAction })
	checks = slices.DeleteFunc(checks, func(c check.Check) bool { return c.Kind == check.OfAction })

	switch {
	case o.Excuse != "":
		result.Raise(seedtest.Untested, o.Property+" is violated after a fault that no cluster survives: "+o.Excuse)
	case o.Property != "":
		result.Raise(seedtest.Failed, o.Detail, o.Property)
	case o.Undecided:
		result.Raise(seedtest.Undecided, o.Detail)
	case len(r.checks) > 0: // they may need no requests
	case o.Operations == 0:
		result.Raise(seedtest.Untested, "no client sent a request")
	case checks.Status() == check.NoVerdict:
		result.Raise(seedtest.Untested, checks.Deciding().Summary)
	}
}

// reportPass logs the summary and how often the runs have called each method of the state machine, and fails t if
// they missed one. It warns of what could not be checked.
func (r *runner) reportPass(t *testing.T, summary string) {
	t.Helper()
	if !r.hasSettled.Load() {
		gotest.Announce(t, notChecked+"liveness, because no run met its conditions; see docs/reference/faults.md.")
	}
	if len(r.calls) == 0 {
		t.Log(summary)
		return
	}

	var counts, missed []string
	for _, method := range methods {
		counts = append(counts, method+" "+english.Number(r.calls[method]))
		isRequired := method != "Query" || r.hasQueries.Load()
		if isRequired && r.calls[method] == 0 {
			missed = append(missed, method)
		}
	}
	calls := "Calls: " + strings.Join(counts, ", ") + "."
	if len(missed) > 0 {
		t.Errorf("simtest: no pass, because nothing called %s in %s. %s\n"+
			"Have a workload send kv.CommandRequests, some without Query: true, while the cluster can respond.",
			english.Alternatives(missed), english.Count(len(r.suite.Results()), "run"), calls)
		return
	}
	if !r.hasChanged.Load() {
		t.Errorf("simtest: nothing was tested, because no command changed what Save returns. %s", calls)
		return
	}
	t.Logf("%s\n%s", summary, calls)

	if !r.hasQueries.Load() {
		gotest.Announce(t, notChecked+"Query, because no client sent a kv.CommandRequest with Query: true.")
	}
	if len(r.unsaved) > 0 {
		const format = "%s, which Restore loses, although no result shows it. Query all state that isn't a cache."
		gotest.Announce(t, notChecked+formatPaths(format, r.unsaved))
	}
	r.warnOfClock(t)
}
