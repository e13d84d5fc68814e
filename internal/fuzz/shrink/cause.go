package shrink

import (
	"errors"
	"math"
	"reflect"
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Cause explains how an injected bug led to a violation. It records when the buggy function returned the wrong result
// that made the run fail, the last scheduled action that the failure needs, and the time of the violation.
type Cause struct {
	// Property names the violated property, and Detail describes the violation.
	Property, Detail string
	// DecisionEvent is the number of the simulator step in which the injected bug doomed the run. If the bug is
	// disabled from that point on, the run passes.
	DecisionEvent int64
	// DecisionTime is the simulated time at which the injected bug doomed the run.
	DecisionTime unit.Time
	// Action is the index in the schedule of the last action that the violation requires, or -1 if it requires
	// none.
	Action int
	// At is the time of the violation: the length of the shortest prefix of the run that fails.
	At unit.Time
}

// ErrNoRule is returned by Explain when an injected bug has no buggy function (rule) whose calls could be bisected,
// because the bug only changes options or a client.
var ErrNoRule = errors.New("fuzz: the bug replaces no rule")

// Explain finds the cause of the violation in a case with an injected bug. It reruns the case many times, to bisect
// the calls of the buggy function and to test which actions the failure needs.
func Explain(c *fuzz.Case) (Cause, error) {
	whole, err := fuzz.Run(c, nil)
	if err != nil {
		return Cause{}, err
	}
	if whole.Property == "" {
		return Cause{}, errors.New("fuzz: the case violates no property")
	}
	cause := Cause{
		Property: whole.Property,
		Detail:   whole.Detail,
		At:       violationTime(c, &whole),
		Action:   lastRequiredAction(c),
	}
	var t ruleExperiment
	if !t.interceptRule(c) {
		return cause, ErrNoRule
	}
	fails := func(wrong int) bool {
		t.maxWrongResults = wrong
		o, err := t.run()
		return err == nil && o.Property != ""
	}
	t.maxWrongResults = math.MaxInt
	if _, err := t.run(); err != nil {
		return Cause{}, err
	}
	cause.DecisionEvent, cause.DecisionTime, err = t.findDivergence(bisect(t.divergences, fails))
	return cause, err
}

// bisect returns the smallest number in [0, high) for which the monotonic predicate ok is true, or high if there is
// none.
func bisect[N int | unit.Time](high N, ok func(N) bool) N {
	low := N(0)
	for low < high {
		if middle := low + (high-low)/2; ok(middle) {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low
}

// violationTime returns the duration of the shortest prefix of c that violates fullOutcome.Property. It may have to
// bisect, because the history is checked only at the end of a run.
func violationTime(c *fuzz.Case, fullOutcome *fuzz.Outcome) unit.Time {
	fails := func(length unit.Time) bool {
		short := *c
		short.Length = length
		o, err := fuzz.Run(&short, nil)
		return err == nil && o.Property == fullOutcome.Property
	}
	if !fails(fullOutcome.At - 1) {
		return fullOutcome.At
	}
	return bisect(fullOutcome.At, fails)
}

// lastRequiredAction returns the index of the last scheduled action whose removal makes the failing case c pass, or -1
// if there is none.
func lastRequiredAction(c *fuzz.Case) int {
	for i := range slices.Backward(c.Config.Schedule) {
		without := *c
		without.Config.Schedule = slices.Delete(slices.Clone(c.Config.Schedule), i, i+1)
		if o, err := fuzz.Run(&without, nil); err == nil && o.Property == "" {
			return i
		}
	}
	return -1
}

// ruleExperiment reruns a case with an injected bug, but switches from the buggy function (rule) to the correct
// function after a given number of wrong results. Bisecting that number finds the decisive call.
type ruleExperiment struct {
	c fuzz.Case
	// maxWrongResults is how many wrong results the injected bug may return before it is disabled. divergences counts
	// the calls so far in which the buggy function and the correct function disagreed.
	maxWrongResults, divergences int
}

// interceptRule sets t.c to a copy of c whose buggy function (rule) is wrapped to count and limit its wrong results.
// It returns false if the injected bug replaces no function.
func (t *ruleExperiment) interceptRule(c *fuzz.Case) bool {
	t.c = c.WithBugApplied()
	t.c.Bug = "" // WithBugApplied has already put the bug in the configuration
	return t.wrapDifferingRule(reflect.ValueOf(&t.c.Config.Rules).Elem(), reflect.ValueOf(raftsim.StandardRules()))
}

// wrapDifferingRule finds the function field in which the structs buggyRules and correctRules differ, and reports
// whether there is one. It wraps the buggy function so that at most t.maxWrongResults wrong results take effect.
func (t *ruleExperiment) wrapDifferingRule(buggyRules, correctRules reflect.Value) bool {
	for i := range buggyRules.NumField() {
		p, r := buggyRules.Field(i), correctRules.Field(i)
		switch {
		case p.Kind() == reflect.Struct:
			if t.wrapDifferingRule(p, r) {
				return true
			}
		case p.Kind() == reflect.Func && p.Pointer() != r.Pointer():
			wrong := reflect.ValueOf(p.Interface())
			p.Set(reflect.MakeFunc(p.Type(), func(args []reflect.Value) []reflect.Value {
				a, b := wrong.Call(args), r.Call(args)
				if reflect.DeepEqual(a[0].Interface(), b[0].Interface()) {
					return a
				}
				if t.divergences++; t.divergences <= t.maxWrongResults {
					return a
				}
				return b
			}))
			return true
		}
	}
	return false
}

// run simulates t.c once, and disables its injected bug after the bug has caused t.maxWrongResults wrong results. It
// first resets t.divergences, the count of wrong results.
func (t *ruleExperiment) run() (fuzz.Outcome, error) {
	t.divergences = 0
	return fuzz.Run(&t.c, nil)
}

// findDivergence returns the number and time of the simulator step in which a function with an injected bug returns
// its n-th wrong result.
func (t *ruleExperiment) findDivergence(n int) (int64, unit.Time, error) {
	t.maxWrongResults, t.divergences = n, 0
	w, err := raftsim.New(t.c.Config)
	if err != nil {
		return 0, 0, err
	}
	for t.divergences < n {
		if next, ok := w.NextStepTime(); !ok || next > t.c.Length {
			return 0, 0, errors.New("fuzz: the replay did not reach the rule's wrong result")
		}
		w.Step()
	}
	return w.Steps(), w.Now(), nil
}
