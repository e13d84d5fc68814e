// Package refute checks a student's expression for a rule of Figure 2, with the paper's rules everywhere else.
//
// An expression that agrees with the paper on all small arguments, and some large ones, passes
// at once. Otherwise the fuzzer searches for a
// run that violates a property, and that passes under the paper's rule. That run is shrunk, and then extended until a
// client is harmed. If there is no such run, the expression is different but not refuted, which does not make it
// wrong. All work is counted in runs and events, so the verdict is the same on every machine.
package refute

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/fuzz/shrink"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/raftsim/rule"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

const (
	// MaxRuns is the number of runs after which an expression counts as not refuted.
	MaxRuns = 5000
	// maxHarmRuns limits the search for harm to a client, and maxShrinkEvents each round of shrinking.
	maxHarmRuns     = 600
	maxShrinkEvents = 100_000
)

// Verdict is the result of Check.
type Verdict struct {
	Rule *rule.Rule
	Func rule.Func
	// Differs reports whether there are small arguments on which the expression differs from the paper's rule.
	// Difference has the first of them.
	Differs    bool
	Difference rule.Arguments
	// Runs counts the runs of the search.
	Runs int
	// Counterexample is nil unless the expression is refuted. Then Outcome is the result of running it.
	Counterexample *fuzz.Case
	Outcome        fuzz.Outcome
}

// Check returns the verdict on a statement `rule NAME EXPRESSION`, or an error if it is invalid. It calls proceed
// between runs with the verdict so far, and returns early if that returns false.
func Check(statement string, proceed func(*Verdict) bool) (v Verdict, err error) {
	if v.Rule, v.Func, err = rule.Parse(statement); err != nil {
		return v, err
	}
	v.Difference, v.Differs = v.Rule.Difference(v.Func)

	rng := mix.NewSource(1)
	stop := func() bool { return !proceed(&v) }
	for v.Differs && v.Counterexample == nil && v.Runs < MaxRuns && !stop() {
		v.Runs++
		c, observer := v.nextCase(rng)
		c.Bug = statement
		c.Check = violation(&c.Config, false)
		o, err := fuzz.RunWith(&c, fuzz.Options{Observer: observer})
		if err != nil {
			return v, err
		}
		if o.Property != "" && fuzz.PassesWithoutBug(&c) {
			v.shrink(c, o, stop)
			v.addHarm(rng, stop)
		}
	}
	return v, nil
}

// nextCase returns the case for run v.Runs. Early runs are short and have three members, so that small counterexamples
// are found first. Liveness is tested later and less often, because a loss of safety is the better lesson.
func (v *Verdict) nextCase(rng mix.Source) (fuzz.Case, fuzz.Observer) {
	run, members := v.Runs, 3
	if run > 150 {
		members = mix.Pick(rng, "members", 3, 3, 3, 4, 5)
	}
	if run > 300 && run%4 == 0 {
		c, observer := generate.Textbook(rng, members, rng("rounds", min(run/100-2, 5)), false)
		generate.AddRecovery(rng, &c)
		return c, observer
	}
	if v.Rule.Name == "count-vote" {
		// The name of a message has its term, so the elections before it can't be shrunk away.
		return generate.Textbook(rng, members, 1+rng("rounds", 3), true)
	}
	return generate.Textbook(rng, members, 1+rng("rounds", min(2+run/10, 8)), false)
}

// violation returns the check for a case with the given configuration. Raft's properties suffice, because the store
// is not under test.
//
// The check also keeps the shrinker from changes that would make a run shorter but misleading: etcd's options,
// elections that nobody has started or, in a test of liveness, timers that always tie.
func violation(original *raftsim.Config, needsHarm bool) func(*raftsim.World) (property, detail string) {
	return func(w *raftsim.World) (property, detail string) {
		c, v := w.Config(), w.Violation()
		c.Options.EmptyHeartbeat = false
		isTextbook := c.Options == raft.PaperOptions() && c.Members >= 3 && slices.Equal(c.Clients, original.Clients) &&
			c.Timing == original.Timing && c.Benign == original.Benign
		if v == nil || !isTextbook || needsHarm && c.Bug != "" && harm(w) == "" {
			return "", ""
		}
		return v.Property, v.Detail
	}
}

// shrink makes the failing case c as small as it can, and stores it as the counterexample.
func (v *Verdict) shrink(c fuzz.Case, o fuzz.Outcome, stop func() bool) {
	s := shrink.New(&c, o)
	s.RequireBug = true
	s.Stop = func() bool { return s.Events > maxShrinkEvents || stop() }
	v.Counterexample, v.Outcome = &s.Best, o
	s.Run()
	v.Outcome = s.Outcome
	s.Best.Check = nil
}

// addHarm tries to continue the counterexample until a client sees the harm.
func (v *Verdict) addHarm(rng mix.Source, stop func() bool) {
	// A cluster that has stopped harms every client, and an impossible state ends the run.
	if v.Outcome.Property == "Liveness" || v.Outcome.Property == "StateIsPossible" || v.Harm() != "" {
		return
	}

	for run := 0; run < maxHarmRuns && !stop(); run++ {
		// The harm may need more than the counterexample has left, so later runs start afresh.
		c, observer := v.Counterexample.Clone(), fuzz.Observer(nil)
		if run >= maxHarmRuns/6 || !c.Config.Benign {
			c, observer = generate.Textbook(rng, c.Config.Members, 2, false)
			c.Bug = v.Counterexample.Bug
		}
		c.Config.ContinueAfterViolation = true
		c.Check = violation(&c.Config, true)
		generate.AddRounds(rng, &c, rng("rounds", min(1+run/4, 4)))
		if rng.CoinFlip("reads") {
			generate.AddReads(rng, &c)
		}

		o, err := fuzz.RunWith(&c, fuzz.Options{Observer: observer})
		if err == nil && o.Property != "" && fuzz.PassesWithoutBug(&c) {
			v.shrink(c, o, stop)
			return
		}
	}
}
