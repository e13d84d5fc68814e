package search

import (
	"strings"

	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/refute"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// searchRule checks a student's rule, and explains the verdict.
func searchRule(state *protocol.SearchState, proceed func() bool) error {
	v, err := refute.Check(state.Bug, func(v *refute.Verdict) bool {
		state.Runs = v.Runs
		state.Property = v.Outcome.Property
		return proceed()
	})
	if err != nil || !proceed() {
		return err
	}
	state.Runs = v.Runs
	state.Agrees = len(v.Differences) == 0
	if state.Agrees {
		return nil
	}
	if v.Counterexample == nil {
		state.Evaluation = evaluate(&v, state.Bug, v.Differences[0])
		return nil
	}

	s, err := scenario.Parse(v.Counterexample.String())
	if err != nil {
		return err
	}
	l, err := link.Make(s, "")
	if err != nil {
		return err
	}

	culprit := v.Culprit()
	wrong, turn := refute.Narrate(v.Counterexample, culprit.Step)
	control := v.Counterexample.Clone()
	control.Bug = ""
	paper, _ := refute.Narrate(&control, 0)

	state.Property = v.Outcome.Property
	state.Scenario = s.String()
	state.Evaluation = evaluate(&v, state.Bug, culprit.Arguments)
	state.Counterexample = &protocol.Counterexample{
		Detail: v.Outcome.Detail, Harm: v.Harm, Link: l.String(), Wrong: wrong, Paper: paper,
		Member: int(culprit.Member), Turn: turn,
	}
	return nil
}

func evaluate(v *refute.Verdict, statement string, a rule.Arguments) *protocol.Evaluation {
	format := v.Rule.Result.Format
	e := &protocol.Evaluation{
		Values: v.Rule.FormatValues(a), Result: format(v.Func(a)), Expected: format(v.Rule.Paper()(a)),
	}
	for _, part := range v.Rule.Split(strings.TrimPrefix(statement, v.Rule.Statement(""))) {
		e.Parts = append(e.Parts, protocol.ExpressionPart(part))
	}
	return e
}
