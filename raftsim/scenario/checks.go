package scenario

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Checks returns the outcome of each of the run's checks. It lists those from [check.Judge], adjusted for what the
// scenario expects, followed by the checks of its typography, goals, and expectations.
func (r *Result) Checks() check.List {
	var checks check.List
	for _, c := range r.judged {
		checks = append(checks, r.applyExpectations(c))
	}
	if r.scenario != nil {
		checks = append(checks, r.scenario.TypographyChecks()...)
	}
	if r.isIdle() {
		const text = "nothing was tested, because the scenario has no request, fault, or expectation"
		checks = append(checks, check.Check{
			Kind: check.OfOther, Subject: "scenario", Need: check.InSomeRun, Reason: text, Text: text, Summary: text,
		})
	}
	for _, g := range r.Goals {
		c := check.Check{Kind: check.OfGoal, Subject: g.Text, Text: g.String()}
		if g.Reached {
			c.Result = linearize.Holds
		}
		checks = append(checks, c)
	}
	return slices.Concat(checks, r.ExpectationChecks(), r.addedChecks)
}

// isIdle reports whether the scenario only lets a cluster run, and nothing has gone wrong.
func (r *Result) isIdle() bool {
	isTest := func(s action.Scheduled) bool { return !action.IsRepair(s.Action) }
	return r.scenario != nil && !r.facts.HasRequests && r.judged.Failure() == nil &&
		len(r.Expectations) == 0 && !slices.ContainsFunc(r.scenario.config.Schedule, isTest)
}

// AddCheck adds a check that the caller has made, such as a comparison with another run. If its result is Violated, the
// run fails.
func (r *Result) AddCheck(result linearize.PropertyResult, text string) {
	c := check.Check{Kind: check.OfOther, Result: result, Text: text}
	if result == linearize.Violated {
		c.Summary = text
	}
	r.addedChecks = append(r.addedChecks, c)
}

// applyExpectations lets a check pass if the scenario expects its result. Otherwise, it adds advice where it has any.
func (r *Result) applyExpectations(c check.Check) check.Check {
	switch {
	case c.Subject == check.CheckersAgree:
	case c.Result == linearize.Violated:
		return r.applyToViolation(c)
	case c.Skip != nil && r.expectsSkip(c.Skip):
		c.Result = linearize.Holds
		c.Text += ", as expected"
		c.Summary = ""
	case c.Skip != nil && c.Need == check.InSomeRun:
		if count := formatSkipCount(c.Skip); count != "" {
			c.Detail = fmt.Sprintf(`if that's intended, add "expect count %s"`, count)
		}
	case c.Need == check.InEveryRun && r.allowsVerdict(), c.Need == check.InSomeRun && r.expectsNoResponses():
		c.Need = check.Optional
		c.Summary += ", as expected"
	case c.Need == check.InEveryRun:
		moreSteps := min(maxNumber, 10*max(r.Verdict.Steps, linearize.DefaultSteps(0))) // the parser's limit
		c.Detail = fmt.Sprintf(`no violation was found; to search longer, write "checker steps %d"`, moreSteps)
	case c.Need == check.InSomeRun:
		c.Detail = `if that's intended, add "expect count op-completed 0"`
	case c.Need == check.Optional && c.Result == linearize.NotChecked:
		c.Summary = "" // another check has decided the run
	}
	return c
}

// applyToViolation lets a violation pass if the scenario expects one, of this property or of another.
func (r *Result) applyToViolation(c check.Check) check.Check {
	switch {
	case !r.allowsVerdict():
		if r.VerdictName() == verdictExcused {
			c.Detail = "a fault beyond the model may explain it; to allow that, " + r.formatVerdictEdit(verdictExcused)
		}
	case r.expectsViolationOf(c.Subject):
		c.Result = linearize.Holds
		c.Summary += ", as expected"
		c.Text = c.ExplainViolation()
	default:
		// Other violations are often consequences of the expected one. They get no summary, so that the result of the
		// run names the expected one.
		c.Result = linearize.Holds
		c.Text = fmt.Sprintf("%s too, which the scenario allows: %s", c.Summary, c.Reason)
		c.Summary = ""
	}
	return c
}

// expectsViolationOf reports whether the scenario names property in `expect violated`, or has an `expect verdict` other
// than linearizable, which covers every property.
func (r *Result) expectsViolationOf(property string) bool {
	return slices.ContainsFunc(r.Expectations, func(e Expectation) bool {
		coversProperty := e.keyword == "verdict" || e.argument == property
		return e.expectsFailure() && coversProperty
	})
}

// allowsVerdict reports whether the run has a violation or an undecided verdict that its scenario expects.
func (r *Result) allowsVerdict() bool {
	return slices.ContainsFunc(r.Expectations, func(e Expectation) bool { return e.expectsFailure() && e.Holds })
}

// expectsSkip reports whether the scenario counts the event that reported s. For an action that waited in vain, it must
// count the awaited event instead, or the obstacles of a membership change.
func (r *Result) expectsSkip(s *raftsim.Skip) bool {
	when, isConditional := s.Action.(action.When)
	return r.countsEvent(func(p *action.Pattern) bool {
		if s.Event != nil {
			return s.Event.Matches(p)
		}
		if _, isChange := s.Action.(action.Reconfigure); isChange {
			return p.Event == trace.ReconfigureBlocked.String()
		}
		return isConditional && when.Pattern == *p
	})
}

// formatSkipCount returns the arguments of an `expect count` that satisfies expectsSkip, or "" if there are none.
func formatSkipCount(s *raftsim.Skip) string {
	if s.Event != nil {
		return s.Event.Kind.String() + " 1.."
	}
	switch a := s.Action.(type) {
	case action.Reconfigure:
		return trace.ReconfigureBlocked.String() + " 0.."
	case action.When:
		return a.Pattern.String() + " 0.."
	}
	return ""
}

// expectsNoResponses reports whether an expectation that holds is about the outcomes of requests. The scenario's author
// then knows that none of them can be checked.
func (r *Result) expectsNoResponses() bool {
	return r.allowsVerdict() || slices.ContainsFunc(r.Expectations, func(e Expectation) bool {
		switch {
		case !e.Holds || e.pattern == nil:
			return e.Holds && e.keyword == "response"
		case e.pattern.Event == trace.OpRefused.String(), e.pattern.Event == trace.OpUnknown.String():
			return e.Found != "0" // expecting none of these is expecting responses
		}
		return e.pattern.Event == trace.OpCompleted.String()
	})
}

// countsEvent reports whether an `expect count` holds whose pattern satisfies isWanted.
func (r *Result) countsEvent(isWanted func(*action.Pattern) bool) bool {
	return slices.ContainsFunc(r.Expectations, func(e Expectation) bool {
		return e.Holds && e.pattern != nil && isWanted(e.pattern)
	})
}

// formatVerdictEdit says how to make the scenario expect a verdict.
func (r *Result) formatVerdictEdit(verdict string) string {
	for _, e := range r.Expectations {
		if e.keyword == "verdict" {
			return fmt.Sprintf(`replace %q with "expect verdict %s"`, e.Text, verdict)
		}
	}
	return fmt.Sprintf(`add "expect verdict %s"`, verdict)
}

// ExpectationChecks returns the part of [Result.Checks] that is about the scenario's `expect` statements.
func (r *Result) ExpectationChecks() (checks check.List) {
	for _, e := range r.Expectations {
		checks = append(checks, r.judgeExpectation(e))
	}

	dependsOnLength := func(e Expectation) bool { return !isAboutVerdict(e.keyword) }
	if r.World.HasEnded() && slices.ContainsFunc(r.Expectations, dependsOnLength) {
		const text = "the expectations cover the run only up to the violation, which ended it"
		checks = append(checks, check.Check{Kind: check.OfOther, Subject: "expect", Reason: text, Text: text})
	}
	return checks
}

func (r *Result) judgeExpectation(e Expectation) check.Check {
	c := check.Check{Kind: check.OfExpectation, Subject: e.Text, Result: linearize.Holds, Reason: e.Found, Text: e.Text}
	if !e.isOutcomeObvious() {
		c.Text = e.String()
		c.Detail = e.describeFound()
	}

	expectsLinearizable := e.keyword == "verdict" && e.argument == linearize.Linearizable.String()
	history := r.judged.Deciding()
	isHistoryUnchecked := history.Subject == check.Linearizability && history.Need != check.Optional
	switch {
	case e.isUnchecked && isHistoryUnchecked: // otherwise, the scenario is at fault, and it fails
		c.Result = linearize.NotChecked
		c.Need = check.InEveryRun
		c.Summary = e.Failure()
	case !e.Holds:
		c.Result = linearize.Violated
		c.Summary = e.Failure()
	case expectsLinearizable && r.facts.Coverage.IsEmpty():
		c.Result = linearize.NotChecked
		c.Text = e.Text + ": nothing is violated, but " + linearize.NothingToCheck
	}
	return c
}

// isOutcomeObvious reports whether e.Found would only repeat the statement, or the reason for a violation.
func (e Expectation) isOutcomeObvious() bool {
	switch e.keyword {
	case "holds":
		return !e.isUnchecked
	case "verdict", "violated", "goals", "response", "value", "absent":
		return e.Holds
	}
	return e.Holds && e.Found == e.argument
}

// expectsFailure reports whether e allows the run to pass although it is not linearizable, or violates a property.
func (e Expectation) expectsFailure() bool {
	return e.keyword == "violated" || (e.keyword == "verdict" && e.argument != linearize.Linearizable.String())
}

// String returns the `expect` statement, and the actual outcome.
func (e Expectation) String() string {
	if e.isUnchecked {
		return e.Text + ": it is not checked, because " + e.Found
	}
	return e.Text + ": " + e.describeFound()
}

// Failure briefly describes how an unmet expectation failed. The text is the same for every run that fails that way.
func (e Expectation) Failure() string {
	if e.isUnchecked {
		return e.Text + " could not be checked"
	}
	return e.Text + " does not hold"
}

// describeFound returns e.Found. A bare number gets a verb, because it could be taken for the end of a range.
func (e Expectation) describeFound() string {
	if syntax.IsDigits(e.Found) {
		return "found " + e.Found
	}
	return e.Found
}
