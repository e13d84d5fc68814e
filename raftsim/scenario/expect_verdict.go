package scenario

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// excused is the verdict on a violation after a fault that no replicated system can
// survive.
const excused = "excused"

// verdicts as text.
var verdicts = []string{linearize.Linearizable.String(), linearize.Violation.String(), excused, linearize.Undecided.String()}

// expectVerdict is `expect verdict linearizable|violation|excused|undecided`.
type expectVerdict struct {
	anywhere
	verdict string
}

func parseExpectVerdict(r *reader) (expectation, error) {
	verdict, err := r.choice("verdict", verdicts...)
	return expectVerdict{verdict: verdict}, err
}

func (e expectVerdict) words() string { return "verdict " + e.verdict }

func (e expectVerdict) check(r *Result) (string, bool) {
	return r.VerdictWord(), r.VerdictWord() == e.verdict
}

// linearizability is the property that the judge checks.
const linearizability = string(linearize.PropertyLinearizability)

// properties returns the names of all properties that can hold or break. Those that end a
// run when they break come first.
func properties() []string {
	return append(append(check.Properties(), linearizability), beyondNames...)
}

// beyondNames are the checks beyond linearizability: the judge's, those of every run's locks and
// leases, and what workloads promise.
var beyondNames = func() (names []string) {
	for _, name := range append(linearize.PropertyNames(), check.LockOwnership, check.LeaseIsKept) {
		names = append(names, string(name))
	}
	for _, kind := range workloads {
		if kind.make == nil {
			continue
		}
		if w, ok := kind.make(make([]string, len(kind.args))).(raftsim.Checked); ok && w.Invariant().Name != "" {
			names = append(names, string(w.Invariant().Name))
		}
	}
	return names
}()

// expectHolds is `expect holds PROPERTY`.
type expectHolds struct {
	anywhere
	property string
}

func parseExpectHolds(r *reader) (expectation, error) {
	property, err := r.choice("property", properties()...)
	return expectHolds{property: property}, err
}

func (e expectHolds) words() string { return "holds " + kv.Quote(e.property) }

// check fails for a property that was not checked.
func (e expectHolds) check(r *Result) (string, bool) {
	if p := r.beyond(e.property); p != nil {
		return p.String(), p.Result == linearize.Holds
	}
	found, broken := r.breaks(e.property)
	return found, !broken
}

// expectBreaks is `expect breaks PROPERTY`.
type expectBreaks struct {
	anywhere
	property string
}

func parseExpectBreaks(r *reader) (expectation, error) {
	property, err := r.choice("property", properties()...)
	return expectBreaks{property: property}, err
}

func (e expectBreaks) words() string { return "breaks " + kv.Quote(e.property) }

func (e expectBreaks) check(r *Result) (string, bool) {
	if p := r.beyond(e.property); p != nil {
		return p.String(), p.Result == linearize.Broken
	}
	return r.breaks(e.property)
}

// beyond returns the check beyond linearizability with a name, or nil. An invariant that no
// client has was not checked.
func (r *Result) beyond(name string) *linearize.Property {
	for i := range r.Beyond {
		if string(r.Beyond[i].Name) == name {
			return &r.Beyond[i]
		}
	}
	if slices.Contains(beyondNames, name) {
		return &linearize.Property{Name: linearize.PropertyName(name), Reason: "no client has this invariant"}
	}
	return nil
}

// breaks reports whether a property broke, and says what is known about it. A run ends with
// the first property of the cluster that breaks.
func (r *Result) breaks(property string) (string, bool) {
	broken := r.World.Violation()
	switch {
	case property == linearizability && r.Verdict.Result == linearize.Violation:
		return r.Verdict.Reason, true
	case property == linearizability && r.Verdict.Result == linearize.Undecided:
		return "undecided", false
	case broken != nil && broken.Property == property:
		return broken.Detail, true
	case broken != nil && property != linearizability:
		return fmt.Sprintf("it holds until the end of the run, which is when %s breaks", broken.Property), false
	default:
		return "it holds", false
	}
}

// expectSettled is `expect settled`.
type expectSettled struct{ anywhere }

func (expectSettled) words() string { return "settled" }

func (expectSettled) check(r *Result) (string, bool) {
	if r.Settled == 0 {
		return "the cluster did not recover", false
	}
	return fmt.Sprintf("at %v", r.Settled), true
}
