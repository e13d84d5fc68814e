package scenario

import (
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// Options configure a run. The zero value selects the defaults.
type Options struct {
	// Observe is called for every event, in order. The event is valid only during the call.
	Observe func(*raftsim.Event)
	// Look is called after every event. It must not change the world.
	Look func(*raftsim.World)
	// Check are the options of the judge.
	Check linearize.Options
}

// Result is the result of a run.
type Result struct {
	// World at the end of the run, for everything that the other fields don't contain.
	World *raftsim.World
	// History contains what the clients saw, and Verdict the judge's result.
	History linearize.History
	Verdict linearize.Verdict
	// CrossCheck compares Verdict with porcupine's result on the same history.
	CrossCheck linearize.CrossCheck
	// Beyond are the results of the checks beyond linearizability.
	Beyond []linearize.Property
	// Elections is the number of elections that were won.
	Elections int
	// Counters that clients of the scenario increment.
	Counters []Counter
	// Expectations of the scenario, in order.
	Expectations []Expectation
	// Goals of the scenario, in order.
	Goals []GoalResult
	// Settled is when the cluster had recovered after `settle`. It is 0 if that did not
	// happen or was not requested.
	Settled raftsim.Time

	// expects and counts are those of the scenario.
	expects []expectation
	counts  []int
}

// Counter compares a counter with its increments. Final must be Acknowledged + TookEffect;
// otherwise an increment was lost or counted twice.
type Counter struct {
	Key string
	// Final is the value at the end, or "" if the key does not exist.
	Final string
	// Acknowledged is the number of increments with a successful answer, and LostRaces the
	// number of those whose comparison failed.
	Acknowledged, LostRaces int64
	// Unknown is the number of increments without an answer, and TookEffect how many of
	// them counted nevertheless.
	Unknown, TookEffect int64
}

// Expectation is an expectation of the scenario, and what was found.
type Expectation struct {
	// Text is the line in canonical form, such as `expect value k 5`.
	Text  string
	Holds bool
	// Found says in a few words what was found.
	Found string
}

// Run runs a scenario and judges what the clients saw. The run ends early if a property of
// the cluster breaks. A failed expectation is not an error: see Result.OK.
func Run(s *Scenario, options Options) (*Result, error) {
	world, err := raftsim.New(s.Config())
	if err != nil {
		return nil, err
	}
	r := &Result{World: world, counts: make([]int, len(s.counts))}
	watch := observer{s, r}
	s.Track(world)
	for next, ok := world.Next(); ok && next <= s.length; next, ok = world.Next() {
		world.Step()
		for i := range world.Events() {
			watch.see(&world.Events()[i], options.Observe)
		}
		if options.Look != nil {
			options.Look(world)
		}
	}
	world.RunUntil(s.length)
	if options.Check.Steps == 0 {
		options.Check.Steps = int64(s.steps)
	}
	whole := check.RunWithOptions(world, options.Check)
	r.Goals = s.GoalsAt(world)
	r.History, r.Verdict, r.Beyond = whole.History, whole.Store, whole.Guarantees
	r.CrossCheck = check.CrossCheck(world, world.Stamps()+1, r.Verdict.Result)
	r.count(s)
	for _, e := range s.expects {
		r.expects = append(r.expects, e.(expectStatement).expectation)
		found, holds := e.check(r)
		r.Expectations = append(r.Expectations, Expectation{e.words(), holds, found})
	}
	return r, nil
}

// count fills in the counters.
func (r *Result) count(s *Scenario) {
	for _, c := range s.config.Clients {
		w, ok := c.Workload.(*workload.CASCounter)
		if ok && !slices.ContainsFunc(r.Counters, func(c Counter) bool { return c.Key == w.Key }) {
			r.Counters = append(r.Counters, r.counter(w.Key))
		}
	}
}

func (r *Result) counter(key string) Counter {
	c := Counter{Key: key}
	c.Final, _ = r.value(key)
	for i, op := range r.History {
		if !workload.IsIncrement(op.Request, key) {
			continue
		}
		switch op.Outcome {
		case linearize.Answered:
			if succeeded(op.Response) {
				c.Acknowledged++
			} else {
				c.LostRaces++
			}
		case linearize.Unknown:
			c.Unknown++
			if effect := r.World.Op(i).Effect; effect.Applied && !effect.Lost && succeeded(effect.Response) {
				c.TookEffect++
			}
		case linearize.Refused: // it had no effect
		}
	}
	return c
}

func succeeded(r kv.Response) bool {
	txn, ok := r.(kv.TxnResponse)
	return ok && txn.Succeeded
}

// value returns the value of a key at the end, from the member that has applied the most
// entries.
func (r *Result) value(key string) (string, bool) {
	return valueIn(r.World.CommittedStore(), key)
}

// Judgement returns the verdict on the whole run. It is also a violation if a property of
// the cluster broke without any client noticing. Otherwise it is undecided if the checkers disagree.
func (r *Result) Judgement() linearize.Result {
	if r.World.Violation() != nil || linearize.FirstBroken(r.Beyond) != nil {
		return linearize.Violation
	}
	if r.CrossCheck.Agreement() == linearize.Disagreed {
		return linearize.Undecided
	}
	return r.Verdict.Result
}

// VerdictWord returns the Judgement as one word. A violation after a fault that no
// replicated system can survive is "excused".
func (r *Result) VerdictWord() string {
	if r.Judgement() == linearize.Violation && r.World.Excuse() != "" {
		return excused
	}
	return r.Judgement().String()
}

// OK reports whether all expectations hold and the run is linearizable. It need not be
// linearizable if the scenario expects another verdict or a broken property. A run on which the
// checkers disagree is never OK.
func (r *Result) OK() bool {
	if r.CrossCheck.Agreement() == linearize.Disagreed {
		return false
	}
	asExpected := r.Judgement() == linearize.Linearizable
	for i, e := range r.Expectations {
		if !e.Holds {
			return false
		}
		switch r.expects[i].(type) {
		case expectVerdict, expectBreaks:
			asExpected = true
		}
	}
	return asExpected
}

// Hash returns the hash of all events as 16 hexadecimal digits.
func (r *Result) Hash() string {
	digits := strconv.FormatUint(r.World.Hash(), 16)
	return "0000000000000000"[len(digits):] + digits
}
