package scenario

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
	"github.com/castaway-kv/castaway/replica"
)

// Options configure a run. The zero value selects the defaults.
type Options struct {
	// Observe is called for every event, in order. The event is valid only during the call.
	Observe func(*trace.Event)
	// AfterStep is called after every simulation step. It must not modify the world.
	AfterStep func(*raftsim.World)
	// Check configures the linearizability checker.
	Check linearize.Options
	// Monitor, if set, checks each step of each member. See the field of the same name in [raftsim.Config].
	Monitor replica.MonitorFunc
	// Audit, if set, is an additional check that runs if all other checks found no violation. It returns the violated
	// property, or nil.
	Audit func(*raftsim.World) *linearize.Property
}

// Result holds the final state of a scenario's run, the checkers' verdicts and the outcome of each `expect`.
type Result struct {
	// World is the simulator's state at the end of the run.
	World *raftsim.World
	// History contains the clients' operations, and Verdict says whether it is linearizable.
	History linearize.History
	Verdict linearize.Verdict
	// CrossCheck compares Verdict with porcupine's result on the same history.
	CrossCheck crosscheck.Report
	// Guarantees holds the results for client-visible properties other than linearizability, such as Fencing.
	Guarantees []linearize.Property
	// Elections is the number of elections that were won.
	Elections int
	// Counters tallies the increments of each key that clients use as a compare-and-swap counter.
	Counters []Counter
	// Expectations has the result of each `expect` statement, in source order.
	Expectations []Expectation
	// Goals says for each `goal` statement, in source order, whether and when it was reached.
	Goals []GoalResult
	// SettledAt is when the cluster recovered after the last `settle` action and the faults that follow it, or 0.
	SettledAt unit.Time
	// judged holds the checks that follow from facts, and addedChecks those of AddCheck.
	facts               check.Facts
	judged, addedChecks check.List
	// overflows counts the messages that were dropped because a link's queue was full.
	overflows int

	scenario *Scenario
	// counts[i] is how many events matched the ith `expect count` line.
	counts []int
	// watchedSpans has the keys of all watches so far, if the scenario counts events.
	watchedSpans []kv.Span
}

// Counter tallies the increments of a cas-counter workload's key. Final must equal Acknowledged + TookEffect;
// otherwise an increment was lost or applied twice.
type Counter struct {
	Key string
	// Final is the counter's value at the end of the run, or "" if the key does not exist.
	Final string
	// Acknowledged counts the increments that succeeded, and LostRaces those whose compare-and-swap failed.
	Acknowledged, LostRaces int64
	// Unknown is the number of increments without a response, and TookEffect how many of them were applied anyway.
	Unknown, TookEffect int64
}

// Expectation is the result of one `expect` statement.
type Expectation struct {
	// Text is the line in canonical form, such as `expect value k 5`.
	Text  string
	Holds bool
	// Found describes what the run actually produced, for comparison with the expected outcome.
	Found string

	// keyword and argument are the two parts of Text after "expect".
	keyword, argument string
	// isUnchecked is set if the run gave the expectation nothing to examine. Found then says why.
	isUnchecked bool
	// pattern is that of an `expect count`, and otherwise nil.
	pattern *action.Pattern
}

// Run runs a scenario and checks the client history. The run ends early if a cluster property is violated. A failed
// expectation is not an error: see Result.OK.
func Run(s *Scenario, options Options) (*Result, error) {
	config := s.Config()
	config.Monitor = options.Monitor
	world, err := raftsim.New(config)
	if err != nil {
		return nil, err
	}

	r := &Result{World: world, scenario: s, counts: make([]int, len(s.countPatterns))}
	s.TrackGoals(world)
	for world.HasStepBy(s.length) {
		world.Step()
		for i := range world.Events() {
			r.observe(&world.Events()[i], options.Observe)
		}
		if options.AfterStep != nil {
			options.AfterStep(world)
		}
	}
	// No step is left, so this only advances the clock to the end.
	world.RunUntil(s.length)

	if options.Check.Steps == 0 {
		options.Check.Steps = s.checkerSteps
	}
	facts := check.Gather(world, check.RunWithOptions(world, options.Check))
	end := world.Record().LogicalTime() + 1
	facts.CrossCheck = check.CrossCheck(world, end, facts.Store)
	if options.Audit != nil && facts.Result != linearize.Violation {
		if violated := options.Audit(world); violated != nil {
			facts.Add(world, *violated, 0) // no fault excuses it
		}
	}

	r.setFacts(facts)
	r.Goals = s.GoalsAt(world)
	r.collectCounters(s)
	for _, e := range s.expects {
		r.Expectations = append(r.Expectations, e.evaluate(r))
	}
	return r, nil
}

// ResultOf checks a finished run that has no scenario.
func ResultOf(w *raftsim.World) *Result {
	r := &Result{World: w}
	r.setFacts(check.Gather(w, check.Run(w)))

	// Verdict has room for one history: the custom state machine's if that has a violation or the store was unused.
	if r.facts.Store.Operations == 0 || r.facts.Commands.Result == linearize.Violation {
		r.Verdict = r.facts.Commands
	}
	return r
}

func (r *Result) setFacts(f check.Facts) {
	r.facts = f
	r.judged = check.Judge(&f)
	r.History = f.History
	r.Verdict = f.Store
	r.Guarantees = f.Guarantees
	r.CrossCheck = f.CrossCheck
	if f.Settle != nil && f.Settle.Kind == trace.Settled {
		r.SettledAt = f.Settle.Time
	}
}

// collectCounters sets r.Counters, with one entry for each key of a cas-counter workload.
func (r *Result) collectCounters(s *Scenario) {
	for _, c := range s.config.Clients {
		w, ok := c.Workload.(*workload.CASCounter)
		if ok && !slices.ContainsFunc(r.Counters, func(c Counter) bool { return c.Key == w.Key }) {
			r.Counters = append(r.Counters, r.tallyIncrements(w.Key))
		}
	}
}

// tallyIncrements tallies the increments of key in r.History by outcome.
func (r *Result) tallyIncrements(key string) Counter {
	c := Counter{Key: key}
	c.Final, _ = r.finalValue(key)
	for i, op := range r.History {
		if !workload.IsIncrement(op.Request, key) {
			continue
		}
		switch op.Outcome {
		case linearize.Completed:
			if txnSucceeded(op.Response) {
				c.Acknowledged++
			} else {
				c.LostRaces++
			}
		case linearize.Unknown:
			c.Unknown++
			effect := r.World.Record().Op(i).Effect
			if effect.Applied && !effect.Lost && txnSucceeded(effect.Response) {
				c.TookEffect++
			}
		case linearize.Refused: // a refused increment never takes effect
		}
	}
	return c
}

func txnSucceeded(r kv.Response) bool {
	txn, ok := r.(kv.TxnResponse)
	return ok && txn.Succeeded
}

// finalValue returns key's value at the end of the run on the most up-to-date member, and whether it exists.
func (r *Result) finalValue(key string) (string, bool) {
	return state.Value(r.World.CommittedStore(), key)
}

// OverallResult returns the verdict on the whole run. A violated cluster property or guarantee makes it a violation,
// even if the history is linearizable. Otherwise it is undecided if the two checkers disagree.
func (r *Result) OverallResult() linearize.Result {
	if r.World.Violation() != nil || linearize.FirstViolated(r.Guarantees) != nil {
		return linearize.Violation
	}
	if r.CrossCheck.Agreement() == crosscheck.Disagreed {
		return linearize.Undecided
	}
	return r.Verdict.Result
}

// VerdictName returns OverallResult as an `expect verdict` keyword. It returns "excused" if every violation can be
// explained by an earlier fault that no replicated system survives.
func (r *Result) VerdictName() string {
	if c := r.judged.Failure(); c != nil && c.Excuse != nil {
		return verdictExcused
	}
	return r.OverallResult().String()
}

// OK reports whether the run passed, meaning that none of its [Result.Checks] failed and all required ones were made.
func (r *Result) OK() bool { return r.Checks().Status() == check.Passed }

// Hash returns the run's fingerprint, a hash of all its trace events, as 16 hexadecimal digits.
func (r *Result) Hash() string {
	return fmt.Sprintf("%016x", r.World.Hash())
}

// observe counts e as an election or for `expect count`, and then passes it to forward, which may be nil.
func (r *Result) observe(e *trace.Event, forward func(*trace.Event)) {
	if e.Kind == trace.RoleChanged && e.Role == raft.Leader {
		r.Elections++
	}
	if e.Kind == trace.MessageDropped && e.Cause == trace.CauseQueueFull {
		r.overflows++
	}

	countsEvents := len(r.counts) > 0 // only `expect count` needs the spans; see usesKey
	if e.Kind == trace.WatchOpened && countsEvents && !slices.Contains(r.watchedSpans, e.Watch.Span) {
		r.watchedSpans = append(r.watchedSpans, e.Watch.Span)
	}
	for i := range r.scenario.countPatterns {
		if e.Matches(&r.scenario.countPatterns[i]) {
			r.counts[i]++
		}
	}

	if forward != nil {
		forward(e)
	}
}
