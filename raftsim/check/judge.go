package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// The subjects of checks that aren't the name of one of [Properties].
const (
	// Safety stands for all of the cluster's properties except those of liveness, as long as none is violated.
	Safety = "Safety"
	// CheckersAgree requires that our linearizability checker and porcupine never reach opposite verdicts.
	CheckersAgree = property.CheckersAgree
)

// Liveness is the property that the action "settle" checks.
const Liveness = property.Liveness

// StoppedAtViolation is the reason why other properties weren't checked to the end of a run that has failed.
const StoppedAtViolation = "checking stopped at the first violation"

// Judge turns the facts about a run into its checks: first those of the cluster, then those of what its clients saw,
// and last whatever the run was asked to do but didn't.
func Judge(f *Facts) List {
	checks := slices.Concat(f.judgeCluster(), List{f.judgeLinearizability()}, f.judgeGuarantees())
	checks = append(checks, f.judgeRequests()...)
	for i := range f.Skips {
		checks = append(checks, judgeSkip(&f.Skips[i]))
	}

	if checks.Failure() != nil { // a violation is a verdict, however much else was left unchecked
		for i := range checks {
			checks[i].Need = Optional
		}
	}
	return checks
}

func held(property, text string) Check {
	return Check{Kind: OfProperty, Subject: property, Result: linearize.Holds, Text: text}
}

func notMade(property, reason string) Check {
	name := linearize.PropertyName(property).Describe()
	if property == Liveness {
		name = "liveness"
	}
	return Check{Kind: OfProperty, Subject: property, Reason: reason, Text: name + " was not checked: " + reason}
}

func routine(c Check) Check {
	c.IsRoutine = true
	return c
}

func violated(property, reason string, excuse *raftsim.Excuse) Check {
	c := Check{Kind: OfProperty, Subject: property, Result: linearize.Violated, Reason: reason, Excuse: excuse}
	c.Summary = property + " is violated"
	if property == Linearizability {
		c.Summary = "the history is not linearizable"
	}
	c.Text = c.ExplainViolation()
	return c
}

// ExplainViolation returns the text of a violated property's check, which begins with c.Summary.
func (c Check) ExplainViolation() string {
	text := c.Summary + ": " + c.Reason + "."
	if meaning := Meaning(c.Subject); meaning != "" && c.Subject != Linearizability {
		text += fmt.Sprintf(" The property requires: “%s”", meaning)
	}
	if c.Excuse != nil {
		text += " This isn't evidence of a Raft bug, because an earlier fault can explain it (" +
			c.Excuse.Fault + ")."
	}
	return text
}

// judgeCluster returns the checks of safety and liveness, which look inside the members.
func (f *Facts) judgeCluster() List {
	safe := held(Safety, SafetyProperties)
	switch v := f.Violation; {
	case f.violatesSafety():
		return List{violated(v.Property, v.Detail, f.ViolationExcuse)}
	case v != nil:
		return List{safe, violated(v.Property, v.Detail, f.ViolationExcuse)}
	case !f.HasSettleAction:
		return List{safe, routine(notMade(Liveness, `it needs the action "settle"`))}
	case f.WhyUnsettled() != "":
		return List{safe, notMade(Liveness, f.WhyUnsettled())}
	}
	return List{safe, held(Liveness, "liveness: the cluster recovered from its faults")}
}

func (f *Facts) violatesSafety() bool { return f.Violation != nil && !IsLiveness(f.Violation.Property) }

// judgeLinearizability returns the check of the history, by Castaway's checker and by porcupine.
func (f *Facts) judgeLinearizability() Check {
	if f.CrossCheck.Agreement() == crosscheck.Disagreed {
		c := violated(CheckersAgree, f.CrossCheck.String(), nil)
		c.Summary = "the checkers disagree, which is a bug in Castaway"
		c.Text = c.Reason
		return c
	}

	parts := []*linearize.Verdict{&f.Store, &f.Commands}
	for _, v := range parts {
		if v.Result == linearize.Violation {
			return violated(Linearizability, v.Reason, f.Excuses[Linearizability])
		}
	}
	for _, v := range parts {
		if v.Result == linearize.Undecided {
			c := notMade(Linearizability, cmp.Or(v.Reason, "the checker didn't run"))
			c.Need = InEveryRun
			c.Summary = "linearizability is undecided"
			c.Text = c.Summary + ": " + c.Reason
			return c
		}
	}

	result, text := f.Coverage.Summarize(f.formatPorcupine())
	if f.violatesSafety() && linearize.FirstViolated(f.Guarantees) == nil {
		text = strings.TrimSuffix(text, ".") + ". " + NotNoticed + "."
	}
	c := Check{Kind: OfProperty, Subject: Linearizability, Result: result, Text: text}
	if result == linearize.NotChecked {
		c.Reason = linearize.NothingToCheck
		if f.HasRequests && !f.hasCheckedOtherReads() {
			c.Need = InSomeRun
			c.Summary = "requests were sent, but none could be checked"
		}
	}
	return c
}

// hasCheckedOtherReads reports whether a guarantee has checked a read that the check of linearizability leaves out.
func (f *Facts) hasCheckedOtherReads() bool {
	return slices.ContainsFunc(f.Guarantees, func(p linearize.Property) bool {
		isAboutReads := p.Name == guarantee.SerializableReads || p.Name == guarantee.ExplicitRevisions
		return isAboutReads && p.Result == linearize.Holds
	})
}

// formatPorcupine returns the end of a sentence that says whether porcupine has confirmed a verdict.
func (f *Facts) formatPorcupine() string {
	switch {
	case f.Store.Algorithm == linearize.Porcupine:
		return "; only porcupine could decide that"
	case f.CrossCheck.Agreement() == crosscheck.Agreed:
		return "; porcupine agrees"
	case f.CrossCheck.Agreement() == crosscheck.OutOfBudget && f.CrossCheck.Porcupine.Reason != "":
		return "; too many for porcupine to confirm"
	}
	return ""
}

// judgeGuarantees returns one check for each of the other guarantees to clients.
func (f *Facts) judgeGuarantees() (checks List) {
	for _, p := range f.Guarantees {
		name := string(p.Name)
		switch {
		case p.Result == linearize.Violated:
			checks = append(checks, violated(name, p.Reason, f.Excuses[name]))
		case p.Result == linearize.NotChecked:
			checks = append(checks, routine(notMade(name, p.Reason)))
		case f.violatesSafety(): // the guarantees rest on the committed log, which may be lost even if they still hold
			checks = append(checks, routine(notMade(name, StoppedAtViolation)))
		default:
			checks = append(checks, routine(held(name, strings.TrimSuffix(name+": "+Meaning(name), ": "))))
		}
	}
	return checks
}

// judgeRequests returns the checks that weren't made because scripted requests didn't finish.
func (f *Facts) judgeRequests() (checks List) {
	add := func(subject, reason string, requests []action.Invoke) {
		if len(requests) > 0 {
			text := reason + " " + formatRequests(requests)
			checks = append(checks, Check{Kind: OfRequest, Subject: subject, Reason: text, Text: text})
		}
	}
	add("unanswered", "the run ended before the response to", f.Waiting)
	add("unsent", "a busy or paused client never sent", f.Unsent)
	return checks
}

// formatRequests lists the first few of some scripted requests, each with its client.
func formatRequests(requests []action.Invoke) string {
	const maxListed = 3
	var list []string
	for _, a := range lists.First(requests, maxListed) {
		list = append(list, fmt.Sprintf("“%s: %v”", a.Client, a.Request))
	}
	if more := len(requests) - len(list); more > 0 {
		list = append(list, fmt.Sprint(more, " more"))
	}
	return english.List(list)
}

func judgeSkip(s *raftsim.Skip) Check {
	subject := s.Scheduled()
	c := Check{Kind: OfAction, Subject: subject, Reason: s.Reason, Skip: s, Text: subject + ": " + s.Reason}
	if !s.IsPartial {
		c.Need = InSomeRun
		c.Summary = c.Text
	}
	return c
}
