package session

import (
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// lessonState returns the first question and the goals of a scenario, or nil if it has no goals.
func lessonState(sc *scenario.Scenario, w *raftsim.World) *protocol.Lesson {
	goals := sc.Goals()
	if len(goals) == 0 {
		return nil
	}
	l := &protocol.Lesson{}
	if questions := sc.Questions(); len(questions) > 0 {
		q := &questions[0]
		l.Question = &protocol.Question{At: int64(q.At), Text: Clip(q.Text), Choices: []protocol.QuestionChoice{}}
		for _, a := range q.Answers {
			l.Question.Choices = append(l.Question.Choices, protocol.QuestionChoice{Text: Clip(a.Text), Correct: a.Right})
		}
	}
	for i, result := range sc.GoalsAt(w) {
		g := protocol.Goal{Text: Clip(result.Text), Reached: result.Reached, At: int64(result.At), Hints: []string{}, Offers: []protocol.Offer{}}
		for _, hint := range goals[i].Hints {
			g.Hints = append(g.Hints, Clip(hint))
		}
		for _, o := range goals[i].Offers {
			g.Offers = append(g.Offers, protocol.Offer{Text: Clip(o.Text), Action: o.ActionText, Member: targetMember(w, o.Action), Client: targetClient(o.Action)})
		}
		l.Goals = append(l.Goals, g)
	}
	return l
}

// targetMember returns the first member that an action names, or 0.
func targetMember(w *raftsim.World, a action.Action) int {
	first := action.Target(0)
	action.Retarget(action.Innermost(a), func(t action.Target) action.Target {
		if first == 0 {
			first = t
		}
		return t
	})
	if first == action.Leader {
		return int(w.Leader())
	}
	return int(first)
}

// targetClient returns the client that an action names, or "".
func targetClient(a action.Action) string {
	switch a := action.Innermost(a).(type) {
	case action.Invoke:
		return a.Client
	case action.StartWatch:
		return a.Client
	case action.StopWatch:
		return a.Client
	case action.RequestProgress:
		return a.Client
	case action.RequestFault:
		return a.Client
	case action.Disconnect:
		return a.Client
	case action.PauseClient:
		return a.Client
	}
	return ""
}
