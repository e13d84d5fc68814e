package session

import (
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// lesson returns the first question and the goals of a scenario, or nil if it has no goals.
func lesson(sc *scenario.Scenario, w *raftsim.World) *protocol.Lesson {
	goals := sc.Goals()
	if len(goals) == 0 {
		return nil
	}
	l := &protocol.Lesson{}
	if questions := sc.Questions(); len(questions) > 0 {
		q := &questions[0]
		l.Question = &protocol.Question{At: int64(q.At), Text: clip(q.Text), Choices: []protocol.QuestionChoice{}}
		for _, a := range q.Answers {
			l.Question.Choices = append(l.Question.Choices, protocol.QuestionChoice{Text: clip(a.Text), Correct: a.Right})
		}
	}
	for i, result := range sc.GoalsAt(w) {
		g := protocol.Goal{Text: clip(result.Text), Reached: result.Reached, At: int64(result.At), Hints: []string{}, Offers: []protocol.Offer{}}
		for _, hint := range goals[i].Hints {
			g.Hints = append(g.Hints, clip(hint))
		}
		for _, o := range goals[i].Offers {
			g.Offers = append(g.Offers, protocol.Offer{Text: clip(o.Text), Action: o.ActionText, Member: memberOf(w, o.Action), Client: clientOf(o.Action)})
		}
		l.Goals = append(l.Goals, g)
	}
	return l
}

// memberOf returns the first member that an action names, or 0.
func memberOf(w *raftsim.World, a raftsim.Action) int {
	first := raftsim.Target(0)
	raftsim.Retarget(raftsim.Innermost(a), func(t raftsim.Target) raftsim.Target {
		if first == 0 {
			first = t
		}
		return t
	})
	if first == raftsim.TheLeader {
		return int(w.Leader())
	}
	return int(first)
}

// clientOf returns the client that an action names, or "".
func clientOf(a raftsim.Action) string {
	switch a := raftsim.Innermost(a).(type) {
	case raftsim.Invoke:
		return a.Client
	case raftsim.StartWatch:
		return a.Client
	case raftsim.StopWatch:
		return a.Client
	case raftsim.AskProgress:
		return a.Client
	case raftsim.EditRequest:
		return a.Client
	case raftsim.Disconnect:
		return a.Client
	case raftsim.PauseClient:
		return a.Client
	}
	return ""
}
