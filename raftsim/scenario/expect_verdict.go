package scenario

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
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

// expectVerdict is the assertion `expect verdict linearizable|violation|excused|undecided`; see Result.VerdictName.
type expectVerdict struct {
	alwaysValid
	verdict string
}

func parseExpectVerdict(r *parser) (expectation, error) {
	verdict, err := r.Choice("verdict", verdicts...)
	return expectVerdict{verdict: verdict}, err
}

func (e expectVerdict) canonicalText() string { return "verdict " + e.verdict }

func (e expectVerdict) check(r *Result) (actual string, met bool) {
	return r.VerdictName(), r.VerdictName() == e.verdict
}

// linearizability is the property name under which the linearizability verdict is reported.
const linearizability = string(linearize.PropertyLinearizability)

// propertyNames returns the property names that `expect holds` and `expect violated` accept.
func propertyNames() []string {
	return append(append(check.Properties(), linearizability), guaranteeNames...)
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
		w, ok := kind.newWorkload(make([]string, len(kind.args))).(raftsim.CheckedWorkload)
		if ok && w.Invariant().Name != "" {
			names = append(names, string(w.Invariant().Name))
		}
	}
	return names
}()

// expectHolds is the assertion `expect holds PROPERTY`: the run must not violate the named property.
type expectHolds struct {
	alwaysValid
	property string
}

// parseExpectHolds reads the PROPERTY of `expect holds PROPERTY`, which the run must not violate.
func parseExpectHolds(r *parser) (expectation, error) {
	property, err := r.Choice("property", propertyNames()...)
	return expectHolds{property: property}, err
}

func (e expectHolds) canonicalText() string { return "holds " + kv.Quote(e.property) }

// check reports whether the run verified e.property. A property that was never tested counts as not met.
func (e expectHolds) check(r *Result) (actual string, met bool) {
	if p := r.findGuarantee(e.property); p != nil {
		return p.String(), p.Result == linearize.Holds
	}
	if e.property == "Progress" && r.World.Config().MaxSteps == 0 {
		return "it is checked only with max-steps", false
	}
	found, violation := r.findViolation(e.property)
	return found, !violation
}

// expectViolated is the assertion `expect violated PROPERTY`: the run must violate the named property.
type expectViolated struct {
	alwaysValid
	property string
}

func parseExpectViolated(r *parser) (expectation, error) {
	property, err := r.Choice("property", propertyNames()...)
	return expectViolated{property: property}, err
}

func (e expectViolated) canonicalText() string { return "violated " + kv.Quote(e.property) }

// check reports whether the run violated e.property, as the scenario expects.
func (e expectViolated) check(r *Result) (actual string, met bool) {
	if p := r.findGuarantee(e.property); p != nil {
		return p.String(), p.Result == linearize.Violated
	}
	return r.findViolation(e.property)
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
		return &linearize.Property{Name: linearize.PropertyName(name), Reason: "no client has this invariant"}
	}
	return nil
}

// findViolation returns an explanation, and whether the run violated the named property. The property is either
// linearizability or a cluster invariant, such as election safety.
func (r *Result) findViolation(property string) (string, bool) {
	violation := r.World.Violation()
	switch {
	case property == linearizability && r.Verdict.Result == linearize.Violation:
		return r.Verdict.Reason, true
	case property == linearizability && r.Verdict.Result == linearize.Undecided:
		return "undecided", false
	case violation != nil && violation.Property == property:
		return violation.Detail, true
	case violation != nil && property != linearizability:
		return fmt.Sprintf("it holds until a violation of %s ends the run", violation.Property), false
	default:
		return "it holds", false
	}
}

// expectSettled is the assertion `expect settled`: the cluster must have recovered after a `settle` action.
type expectSettled struct{ alwaysValid }

func (expectSettled) canonicalText() string { return "settled" }

// check reports whether the cluster recovered in the time that the `settle` action allowed.
func (expectSettled) check(r *Result) (actual string, met bool) {
	if r.SettledAt == 0 {
		return "the cluster did not recover", false
	}
	return fmt.Sprintf("at %v", r.SettledAt), true
}
