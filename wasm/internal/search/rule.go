package search

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/raftsim/link"
	"github.com/castaway-kv/castaway/internal/raftsim/rule"
	"github.com/castaway-kv/castaway/internal/teach/raftplay"
	"github.com/castaway-kv/castaway/internal/teach/refute"
	lesson "github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/view"
)

// searchRule checks a student's rule, and explains the verdict.
func searchRule(state *protocol.SearchState, proceed func() bool) error {
	v, err := refute.Check(state.Bug, func(v *refute.Verdict) bool {
		state.Runs, state.Property = v.Runs, v.Outcome.Property
		return proceed()
	})
	if err != nil || !proceed() {
		return err
	}
	state.Runs, state.Agrees = v.Runs, !v.Differs
	if state.Agrees {
		return nil
	}
	if v.Counterexample == nil {
		state.Evaluation = evaluate(&v, v.Difference)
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
	wrong := moments(s, culprit.Step)
	state.Property, state.Scenario = v.Outcome.Property, s.String()
	state.Evaluation = evaluate(&v, culprit.Arguments)
	state.Counterexample = &protocol.Counterexample{
		Detail: v.Outcome.Detail, Harm: v.Harm(), Link: l.String(), Wrong: wrong, Paper: moments(s.WithoutBug(), 0),
		Member: int(culprit.Member),
		Moment: slices.IndexFunc(wrong, func(m protocol.Moment) bool { return m.Events >= culprit.Step }),
	}
	return nil
}

func evaluate(v *refute.Verdict, a rule.Arguments) *protocol.Evaluation {
	format := v.Rule.Result.Format
	e := &protocol.Evaluation{Result: format(v.Func(a)), Expected: format(v.Rule.Paper()(a))}
	for i, variable := range v.Rule.Variables {
		e.Values = append(e.Values, variable.Type.Format(a[i]))
	}
	return e
}

// maxMoments limits the narrative of a run. A cluster that has stopped repeats itself, so the middle is left out.
const maxMoments = 80

// moments runs s, and returns the moments that have news, and that after a step. The last one is the end of the run.
func moments(s *scenario.Scenario, step int64) (list []protocol.Moment) {
	config := s.Config()
	config.ContinueAfterViolation = true // only then does the last moment say what is unresolved
	w, _ := raftsim.New(config)          // the parser has checked the configuration
	raftplay.Replay(w, s.Length(), step, func(l *lesson.Lesson, p *lesson.Playback) {
		if len(list) == maxMoments {
			list = slices.Delete(list, maxMoments*3/4, maxMoments*3/4+1)
		}
		list = append(list, protocol.Moment{
			Time: int64(w.Now()), Events: w.Steps(), Headline: l.Headline, Narration: l.Narration, Playback: *p,
			Members: view.Members(w), Blocked: view.BlockedLinks(w),
		})
	})
	return list
}
