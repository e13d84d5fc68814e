package scenario

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// verdictExcused is the verdict on a violation after a fault that no replicated system can survive.
const verdictExcused = "excused"

// verdicts are the keywords that can follow `expect verdict`.
var verdicts = []string{
	linearize.Linearizable.String(), linearize.Violation.String(), verdictExcused, linearize.Undecided.String(),
}

// isAboutVerdict reports whether the expectation with the given keyword says how the whole run will be judged.
func isAboutVerdict(keyword string) bool { return keyword == "verdict" || keyword == "violated" }

// ExpectsOtherVerdict reports whether s expects a violated property, or any verdict but "linearizable".
func (s *Scenario) ExpectsOtherVerdict() bool {
	return slices.ContainsFunc(s.expects, func(e expectStatement) bool {
		return isAboutVerdict(e.keyword) && e.argument != linearize.Linearizable.String()
	})
}

// parseExpectVerdict reads the rest of `expect verdict VERDICT`; see Result.VerdictName.
func parseExpectVerdict(r *parser) expectation {
	want := r.choice("verdict", verdicts...)
	return expectation{want, func(run *Result) finding {
		return run.checkVerdict(want)
	}}
}

func (r *Result) checkVerdict(want string) finding {
	undecided := linearize.Undecided.String()
	hasNoVerdict := r.judged.Status() == check.NoVerdict
	switch got := r.VerdictName(); {
	case want == undecided && hasNoVerdict:
		return found(undecided, true)
	case got == undecided && hasNoVerdict:
		return notChecked("the verdict is undecided")
	default:
		return found(got, got == want)
	}
}

// propertyNames returns the property names that `expect holds` and `expect violated` accept.
func propertyNames() []string {
	return append(append(check.Properties(), check.Linearizability), guaranteeNames...)
}

// guaranteeNames lists the client-visible properties other than linearizability, including workload invariants.
var guaranteeNames = func() (names []string) {
	for _, name := range append(guarantee.Names(), check.LockOwnership, check.LeaseIsKept) {
		names = append(names, string(name))
	}
	for _, kind := range workloads {
		if kind.newWorkload == nil {
			continue
		}
		// Only the invariant's name is needed, so empty arguments suffice.
		w, ok := kind.newWorkload(make([]string, len(kind.args))).(raftsim.CheckedWorkload)
		if ok && w.Invariant().Name != "" {
			names = append(names, string(w.Invariant().Name))
		}
	}
	return names
}()

// parseExpectHolds reads the rest of `expect holds PROPERTY`. A property that was never tested counts as not met.
func parseExpectHolds(r *parser) expectation {
	property := r.choice("property", propertyNames()...)
	return expectation{property, func(run *Result) finding {
		return run.checkProperty(property)
	}}
}

// checkProperty returns whether the named property has held in the run.
func (r *Result) checkProperty(property string) finding {
	if p := r.findGuarantee(property); p != nil {
		if p.Result == linearize.NotChecked {
			return notChecked(p.Reason)
		}
		return found(p.String(), p.Result == linearize.Holds)
	}

	explanation, isViolated := r.findViolation(property)
	if reason := r.whyUnchecked(property); reason != "" && !isViolated {
		return notChecked(reason)
	}
	return found(explanation, !isViolated)
}

// whyUnchecked says why the run can't show that linearizability or a property of the cluster holds, or returns "".
func (r *Result) whyUnchecked(name string) string {
	config := r.World.Config()
	switch {
	case name == check.Linearizability && r.Verdict.Coverage().IsEmpty():
		return linearize.NothingToCheck
	case name == check.Linearizability && r.Verdict.Result == linearize.Undecided:
		return "the verdict is undecided"
	case name == property.Liveness && r.SettledAt == 0:
		return cmp.Or(r.facts.WhyUnsettled(), "there was no settle")
	case name == property.Progress && config.MaxSteps == 0:
		return "the scenario does not set max-steps"
	case name == property.Responsiveness && !r.World.Inspector().HasCheckedResponse():
		return "it needs a request that is answered before any fault, and a network that loses nothing"
	case r.Elections == 0 && property.Named(name).NeedsLeader:
		return "no member won an election"
	case check.IsMemberInvariant(name) && config.SkipInvariants:
		return "a bug or a rule turns the members' own checks off"
	}
	return ""
}

// parseExpectViolated reads the rest of `expect violated PROPERTY`.
func parseExpectViolated(r *parser) expectation {
	property := r.choice("property", propertyNames()...)
	return expectation{property, func(run *Result) finding {
		f := run.checkProperty(property)
		if f.result == linearize.NotChecked {
			return f
		}
		return found(f.actual, f.result == linearize.Violated)
	}}
}

// findGuarantee returns the result for the named client-visible guarantee, such as Fencing, or nil if there is no such
// guarantee. The invariant of a workload that no client runs is reported as not checked.
func (r *Result) findGuarantee(name string) *linearize.Property {
	for i := range r.Guarantees {
		if string(r.Guarantees[i].Name) == name {
			return &r.Guarantees[i]
		}
	}
	if slices.Contains(guaranteeNames, name) {
		const reason = "no client has a workload with this invariant, such as fenced-lock or bank"
		return &linearize.Property{Name: linearize.PropertyName(name), Reason: reason}
	}
	return nil
}

// findViolation returns an explanation, and whether the run violated the named property. The property is either
// linearizability or a cluster invariant, such as election safety.
func (r *Result) findViolation(property string) (string, bool) {
	violation := r.World.Violation()
	switch {
	case property == check.Linearizability && r.Verdict.Result == linearize.Violation:
		return r.Verdict.Reason, true
	case violation != nil && violation.Property == property:
		return violation.Detail, true
	case violation != nil && property != check.Linearizability:
		return fmt.Sprintf("it holds until a violation of %s ends the run", violation.Property), false
	default:
		return "it is not violated", false
	}
}

// checkSettled checks `expect settled`: the cluster recovered in the time that the `settle` action allowed.
func checkSettled(r *Result) finding {
	f := r.checkProperty(property.Liveness)
	switch f.result {
	case linearize.Holds:
		f.actual = fmt.Sprintf("at %v", r.SettledAt)
	case linearize.Violated:
		f.actual = "the cluster did not recover" // the check of liveness has the details
	case linearize.NotChecked:
	}
	return f
}
