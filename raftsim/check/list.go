package check

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
)

// Check is one check of a run, which either held, failed, or wasn't made.
type Check struct {
	Kind Kind
	// Subject names what was checked: a property, or a statement of the scenario.
	Subject string
	// Result is Violated only if the check makes the run fail. A violation that a scenario expects counts as Holds.
	Result linearize.PropertyResult
	// Reason explains how a property was violated or why a check wasn't made.
	Reason string
	// Excuse is the earlier fault that can explain a violation, or nil.
	Excuse *raftsim.Excuse
	// Skip is the skipped action, for a check of kind OfAction.
	Skip *raftsim.Skip
	// Need determines whether the run can pass if this check wasn't made.
	Need Need

	// Text describes the whole check.
	Text string
	// Summary is set if the check can decide the status of the run. It's the same for all runs with the same kind of
	// result, as in "the history is not linearizable". Detail adds what may differ between them, or what to do next.
	Summary, Detail string
	// IsRoutine marks a check that's worth showing only in verbose output.
	IsRoutine bool
}

// Kind identifies what a check is about. Its values appear in the output of castaway run --json.
type Kind string

// The kinds of checks.
const (
	OfProperty    Kind = "property"
	OfAction      Kind = "action"
	OfRequest     Kind = "request"
	OfGoal        Kind = "goal"
	OfExpectation Kind = "expectation"
	OfOther       Kind = "other"
)

// Need specifies the runs in which a check must be made for there to be a verdict.
type Need uint8

const (
	// Optional means that the check doesn't affect the verdict.
	Optional Need = iota
	// InSomeRun requires the check in at least one of the runs, however many there are.
	InSomeRun
	// InEveryRun is for a check whose absence may hide a failure.
	InEveryRun
)

// isUnmet reports whether there is no verdict if the check is missing in that many of all runs.
func (n Need) isUnmet(missing, runs int) bool {
	return (n == InEveryRun && missing > 0) || (n == InSomeRun && missing == runs)
}

// String returns the check as a line that begins with "ok", "FAIL", or "?".
func (c Check) String() string { return fmt.Sprintf("%-4s  %s", c.Result.Mark(), c.Text) }

// Conclusion returns the summary and the detail as one phrase.
func (c Check) Conclusion() string {
	if c.Detail == "" {
		return c.Summary
	}
	return c.Summary + ": " + c.Detail
}

func (c Check) hasFailed() bool { return c.Result == linearize.Violated }

func (c Check) preventsVerdict() bool {
	return c.Result == linearize.NotChecked && c.Need.isUnmet(1, 1)
}

// List holds all checks of a run. Every output format renders the same list, so they can't disagree.
type List []Check

// Status is the result of one run or of many. The zero value isn't a pass.
type Status uint8

// The statuses, which correspond to exit statuses 3, 0, and 1.
const (
	NoVerdict Status = iota
	Passed
	Failed
)

// String returns the word with which a result begins.
func (s Status) String() string { return [...]string{"NO VERDICT", "PASS", "FAIL"}[s] }

// Name returns the status as it appears in JSON and CSV.
func (s Status) Name() string { return [...]string{"no-verdict", "pass", "fail"}[s] }

// Status returns Failed if any check has failed, even with an excuse, and NoVerdict if a needed check wasn't made.
func (l List) Status() Status {
	switch {
	case slices.ContainsFunc(l, Check.hasFailed):
		return Failed
	case slices.ContainsFunc(l, Check.preventsVerdict):
		return NoVerdict
	}
	return Passed
}

// Deciding returns the check that explains the status. For a pass, that's the first expected violation, or else the
// zero Check.
func (l List) Deciding() Check {
	if c := l.Failure(); c != nil {
		return *c
	}

	mayHideFailure := func(c Check) bool { return c.preventsVerdict() && c.Need == InEveryRun }
	hasSummary := func(c Check) bool { return c.Summary != "" }
	for _, decides := range []func(Check) bool{mayHideFailure, Check.preventsVerdict, hasSummary} {
		if i := slices.IndexFunc(l, decides); i >= 0 {
			return l[i]
		}
	}
	return Check{}
}

// Failure returns the first failed check that has no excuse. If all failures are excused, it returns the first of them,
// and if there are none, nil.
func (l List) Failure() *Check {
	i := slices.IndexFunc(l, func(c Check) bool { return c.hasFailed() && c.Excuse == nil })
	if i < 0 {
		i = slices.IndexFunc(l, Check.hasFailed)
	}
	if i < 0 {
		return nil
	}
	return &l[i]
}

// Notable returns the checks that aren't routine.
func (l List) Notable() List {
	return lists.Without(l, func(c Check) bool { return c.IsRoutine })
}
