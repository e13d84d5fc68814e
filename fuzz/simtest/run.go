package simtest

import (
	"cmp"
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
	"github.com/castaway-kv/castaway/linearize/crosscheck"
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
// If Config.Network.Reorder is 0, three out of four runs reorder all messages.
//
// To exercise snapshots, Run gives Config.Snapshots.Every and Keep small values that vary by seed, unless you have
// changed them from those of [raftsim.DefaultConfig].
//
// # State machines
//
// If Config.Machine is set, Run also replays the requests of each run on the state machine alone. The results must not
// depend on the clock or on calls to Query, Save, Clone, and Restore. The test fails if one of the machine's methods
// was never called, except that Run only prints a warning if no client sends a query.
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

	if task := clockChild.Task; task != nil {
		if task.Call == r.call {
			r.serveClockTask(t, task)
		}
		return
	}

	r.newSuite(t)
	r.suite.StartsAlone = true // so that a global map is reported before parallel writes to it end the process
	gotest.RunSubtests(t, r.suite, r.testSeed)
	if summary := r.conclude(t); summary != "" {
		r.reportPass(t, summary)
	}
}

// runner is one call of Run.
type runner struct {
	series
	// call identifies this call of Run to a child process.
	call   string
	config func(uint64) raftsim.Config

	// reported is the set of properties whose violation has been printed.
	reported sync.Map
	// hasQueries is set once a client has sent a query to the user's state machine.
	hasQueries atomic.Bool
	// hasSettled is set once the cluster has recovered in some seed.
	hasSettled atomic.Bool
	// clockGap says why the clock was not checked, or is nil. It continues the sentence "the child process …".
	clockGap atomic.Pointer[string]

	mu sync.Mutex
	// calls counts the calls of the user's state machine by method. It is empty if there is no such machine.
	calls map[string]int
}

// testSeed runs checkSeed. It reports if seed can't be run, or if the user's code ends the goroutine.
func (r *runner) testSeed(t *testing.T, seed uint64) {
	if seed >= r.suite.End() {
		t.Skip("another run ended the test")
	}
	p := &probe{calls: map[string]int{}}
	defer r.addCalls(p)

	var err error
	observe(func() { err = r.checkSeed(t, seed, p) }, func(panicValue any, frames string) {
		if panicValue == nil && !t.Skipped() {
			r.abort(t, seed, cmp.Or(p.exit, "your code "+callsGoexit+frames))
		}
	})
	if err != nil {
		r.abort(t, seed, err.Error())
	}
}

// checkSeed simulates seed, audits the state machine with the requests of that run, and then checks the cluster. It
// returns an error if seed can't be run.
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
		checkClock := func(script []step) (string, string) { return r.auditClockInChild(t, seed, script) }
		if finding, detail := r.newAuditor(seed, p).audit(w, mix.NewSource(seed), checkClock); finding != "" {
			r.stopAt(seed) // other seeds would only add symptoms
			r.addOutcome(t, seed, &fuzz.Outcome{Property: finding, Detail: detail}, nil, crosscheck.Report{})
			r.fail(t, r.callSite, seed, finding+"\n"+detail)
			return nil
		}
	}
	return r.testCluster(t, seed, w, memberFailure)
}

// testCluster runs seed again with all checks, and compares it with the first run. memberFailure is the probe's
// lastFailure after that run.
func (r *runner) testCluster(t *testing.T, seed uint64, first *raftsim.World, memberFailure string) error {
	c := r.newCase(seed)
	var checks check.List
	var porcupine crosscheck.Report
	observed := c
	observed.Check = func(w *raftsim.World) check.Facts {
		facts := c.Check(w)
		porcupine = facts.CrossCheck
		return facts
	}
	o, err := fuzz.RunWith(&observed, fuzz.Options{OnChecks: func(l check.List) { checks = l }})
	if err != nil {
		return err
	}
	if o.Hash != first.Hash() {
		r.stopAt(seed)
		o.Property = nondeterministic
		o.Excuse = ""
		o.Detail = r.describeDivergence(seed)
		if v := first.Violation(); v != nil {
			o.Detail += "\nIn the original run, " + v.Error()
		}
	}
	r.addOutcome(t, seed, &o, checks, porcupine)

	switch {
	case o.Property == nondeterministic, o.Undecided:
		r.fail(t, r.callSite, seed, strings.TrimSpace(problemOf(&o)+": "+o.Detail+"\n"+memberFailure))
	case problemOf(&o) == "":
	default:
		finding := fmt.Sprintf("%s (%s)", o.Detail, o.Property)
		r.fail(t, r.callSite, seed, strings.TrimSpace(finding+"\n"+memberFailure))
		if !testing.Verbose() { // go test holds the output back until the test ends
			gotest.Announce(t, finding+"; shrinking the run")
		}
		reportShrunk(t, &c, o)
	}
	return nil
}

// abort ends the test, because seed can't be run to its end. It may be called during runtime.Goexit, for which package
// testing would end the process unless t.FailNow follows.
func (r *runner) abort(t *testing.T, seed uint64, reason string) {
	if !t.Failed() { // otherwise seed has its outcome, and was being shrunk
		r.suite.Add(&result{Seed: seed, Verdict: seedtest.Invalid})
	}
	r.stopAt(seed)
	r.fail(t, r.callSite, seed, reason)
	t.FailNow()
}

// stopAt cancels the seeds that come after seed.
func (r *runner) stopAt(seed uint64) {
	r.suite.AwaitTurn(seed)
	r.suite.Stop()
}

// addOutcome records the outcome of seed. It skips the rest of t if a lower seed has violated the same property.
func (r *runner) addOutcome(
	t *testing.T, seed uint64, o *fuzz.Outcome, checks check.List, porcupine crosscheck.Report,
) {
	r.hasSettled.CompareAndSwap(false, o.Settled)

	// Skipped faults are judged across all runs, and the other checks one run at a time.
	isSkip := func(c check.Check) bool { return c.Kind == check.OfAction }
	skips := slices.DeleteFunc(slices.Clone(checks), func(c check.Check) bool { return !isSkip(c) })
	r.suite.Add(&result{r.assess(seed, o, slices.DeleteFunc(checks, isSkip)), skips.Gaps(), porcupine})

	if problem := problemOf(o); problem != "" {
		r.suite.AwaitTurn(seed)
		if _, isReported := r.reported.LoadOrStore(problem, nil); isReported {
			t.Skipf("seed %d: %s: already reported for another seed", seed, problem)
		}
	}
}

// problemOf names what makes a seed fail, or returns "".
func problemOf(o *fuzz.Outcome) string {
	switch {
	case o.Excuse != "":
		return ""
	case o.Property == "" && o.Undecided:
		return "undecided"
	}
	return o.Property
}

func (r *runner) addCalls(p *probe) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for method, n := range p.calls {
		r.calls[method] += n
	}
}

// assess returns the verdict of a run.
func (r *runner) assess(seed uint64, o *fuzz.Outcome, checks check.List) seedtest.Outcome {
	result := seedtest.Outcome{Seed: seed, Verdict: seedtest.Passed}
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
	return result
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
	t.Logf("%s\n%s", summary, calls)

	if !r.hasQueries.Load() {
		gotest.Announce(t, notChecked+"Query, because no client sent a kv.CommandRequest with Query: true.")
	}
	if gap := r.clockGap.Load(); gap != nil {
		gotest.Announce(t, notChecked+"dependence on the clock, because the child process that varies it "+*gap+".")
	}
}
