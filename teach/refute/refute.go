// Package refute checks a student's expression for a rule of Figure 2, with the paper's rules everywhere else.
//
// This package is not a supported API, and may change in any release.
//
// An expression that agrees with the paper on all small arguments, and some large ones, passes at once. Otherwise
// [Check] looks for a run that violates a property, and that passes under the paper's rule. It tries, in this order:
//
//  1. The scenarios of the known bugs in that rule.
//  2. Attacks that are aimed at the arguments on which the expression differs. If it prefers a log of 12 entries in
//     term 1 to one of a single entry in term 2, an attack builds just those two logs, and holds the election.
//  3. Random runs, which also find the rules that stop a cluster.
//
// The run is then continued until a client gets a wrong response, or none. If there is no such run, the expression is
// different but not refuted, which makes it neither wrong nor right. All work is counted in runs and events, so the
// verdict is the same on every machine.
package refute

import (
	"iter"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/rule"
)

const (
	// MaxRuns is the number of runs after which an expression counts as not refuted.
	MaxRuns = 5000
	// safetyRuns is the number of runs before the first test of liveness.
	safetyRuns = 300
	// maxAttacks limits the aimed runs, and maxShrinkEvents the shrinking of a random one.
	maxAttacks      = 12
	maxShrinkEvents = 100_000
)

// Verdict is the result of Check.
type Verdict struct {
	Rule *rule.Rule
	Func rule.Func
	// Differences has arguments on which the expression differs from the paper's rule, the smallest first.
	Differences []rule.Arguments
	// Runs counts the runs of the search. There are none if all differences need more members or entries than it has.
	Runs int
	// Counterexample is nil unless the expression is refuted. Then Outcome is the result of running it.
	Counterexample *fuzz.Case
	Outcome        fuzz.Outcome
	// Harm says what happens to a client at its end. It is "" if the search has found nothing.
	Harm string
}

// Check returns the verdict on a statement `rule NAME EXPRESSION`, or an error if it is invalid. It calls proceed
// between runs with the verdict so far, and returns early if that returns false.
func Check(statement string, proceed func(*Verdict) bool) (v Verdict, err error) {
	if v.Rule, v.Func, err = rule.ParseAnswer(statement); err != nil {
		return v, err
	}
	v.Differences = v.Rule.Differences(v.Func, statement)
	if !slices.ContainsFunc(v.Differences, v.isWithinReach) {
		return v, nil
	}

	stop := func() bool { return !proceed(&v) }
	for c := range v.aimedCases(statement) {
		v.Runs++
		if stop() || v.addCounterexample(c, stop) {
			return v, nil
		}
	}
	if err := v.searchAtRandom(statement, stop); err != nil {
		return v, err
	}

	if v.Counterexample != nil && v.Harm == "" {
		if ending, harm := withUnservedClient(v.Counterexample); ending != nil {
			v.Counterexample = ending
			v.Harm = harm
		}
	}
	return v, nil
}

// isWithinReach reports whether a run of the search can have these arguments.
func (v *Verdict) isWithinReach(a rule.Arguments) bool {
	if v.Rule.Name == "quorum" {
		return a[1] <= maxMembers
	}
	return slices.Max(a[:]) <= maxArgument
}

// aimedCases yields the scenarios of the rule's known bugs, and then attacks, all with the student's statement.
func (v *Verdict) aimedCases(statement string) iter.Seq[*fuzz.Case] {
	return func(yield func(*fuzz.Case) bool) {
		for _, bug := range bugs.All() {
			if !strings.HasPrefix(bug.Statement, v.Rule.Statement("")) {
				continue
			}
			text, _ := examples.Bug(bug.Name)
			c, _ := fuzz.Parse(text) // the examples are tested
			c.Bug = statement
			c.Config.Options.Forward = true // so that a client can see a follower's store
			if !yield(&c) {
				return
			}
		}

		// Similar arguments tend to fail alike, so each attack skips more of them than the last.
		paper := v.Rule.Paper()
		attacks := 0
		skip := 0
		for _, a := range v.Differences {
			attack := attackOn(v.Rule.Name, a, v.Func(a), paper(a))
			switch {
			case attack == nil || !v.isWithinReach(a):
			case skip > 0:
				skip--
			case attacks == maxAttacks || !yield(attack.run(statement)):
				return
			default:
				skip = attacks * attacks / 4
				attacks++
			}
		}
	}
}

// addCounterexample makes c the counterexample if it fails because of the rule, and is the first to do so or can end
// in a wrong response.
func (v *Verdict) addCounterexample(c *fuzz.Case, stop func() bool) (hasHarm bool) {
	checked := c.Clone()
	checked.Check = violation(&c.Config)
	o, err := fuzz.Run(&checked)
	if err != nil || o.Property == "" || !fuzz.PassesWithoutBug(&checked) {
		return false
	}
	if v.Counterexample == nil {
		v.Counterexample = c
		v.Outcome = o
	}
	if o.Property == property.Liveness {
		return false
	}

	ending, harm := withWrongResponse(c, stop)
	if ending != nil {
		v.Counterexample = ending
		v.Outcome = o
		v.Harm = harm
	}
	return ending != nil
}

// searchAtRandom runs random cases until one fails. If there is a counterexample without harm already, it only
// tries the first ones, which test safety.
func (v *Verdict) searchAtRandom(statement string, stop func() bool) error {
	rng := mix.NewSource(1)
	limit := MaxRuns
	if v.Counterexample != nil {
		limit = safetyRuns
	}

	for v.Runs < limit && !stop() {
		v.Runs++
		c, observer := v.nextCase(rng)
		c.Bug = statement
		c.Check = violation(&c.Config)

		o, err := fuzz.RunWith(&c, fuzz.Options{Observer: observer})
		if err != nil {
			return err
		}
		if o.Property == "" || !fuzz.PassesWithoutBug(&c) {
			continue
		}

		s := shrink.New(&c, o)
		s.RequireBug = true
		s.Stop = func() bool { return s.Events > maxShrinkEvents || stop() }
		s.Run()
		s.Best.Check = nil
		v.addCounterexample(&s.Best, stop)
		break
	}
	return nil
}

// nextCase returns the case for run v.Runs. Early runs are short and have three members, so that small counterexamples
// are found first. Liveness is tested later and less often, because a loss of safety is the better lesson.
func (v *Verdict) nextCase(rng mix.Source) (fuzz.Case, fuzz.Observer) {
	run := v.Runs
	members := 3
	if run > 150 {
		members = rng.Pick("members", 3, 3, 3, 4, 5)
	}
	if v.Rule.Name == "quorum" && len(v.Differences) > 0 { // in clusters of other sizes, it is the paper's rule
		size := v.Differences[rng("difference", min(len(v.Differences), 1+run/100))][1]
		members = int(min(max(size, 3), maxMembers))
	}
	if run > safetyRuns && run%4 == 0 {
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
func violation(original *raftsim.Config) func(*raftsim.World) check.Facts {
	return func(w *raftsim.World) (facts check.Facts) {
		c := w.Config()
		c.Options.EmptyHeartbeat = original.Options.EmptyHeartbeat
		isTextbook := c.Options == original.Options && c.Members >= min(3, original.Members) &&
			slices.Equal(c.Clients, original.Clients) && c.Timing == original.Timing && c.Benign == original.Benign
		if isTextbook {
			facts.Violation = w.Violation()
		}
		return facts
	}
}
