package session

import (
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// Lesson is what a reader is asked, and what there is to do.
type Lesson struct {
	Goals []Goal `json:"goals"`
	// Question is the first one of the scenario, if there is any.
	Question *Question `json:"question,omitempty"`
}

// Question is asked before the run continues at a certain time.
type Question struct {
	At      int64            `json:"at"`
	Text    string           `json:"text"`
	Choices []QuestionChoice `json:"choices"`
}

// QuestionChoice is a possible answer.
type QuestionChoice struct {
	Text  string `json:"text"`
	Right bool   `json:"right"`
}

// Goal is something to achieve. Goals can be reached in any order.
type Goal struct {
	Text string `json:"text"`
	// Reached refers to the playhead. At is when the goal was reached, or 0.
	Reached bool  `json:"reached"`
	At      int64 `json:"at"`
	// Hints are shown one after the other.
	Hints []string `json:"hints"`
	// Offers are actions that lead to the goal, in this order.
	Offers []Offer `json:"offers"`
}

// Offer is a button that carries out an action.
type Offer struct {
	Text string `json:"text"`
	// Action is the text for Act.
	Action string `json:"action"`
	// Member and Client are those that the action concerns, 0 and "" for none.
	Member int    `json:"member"`
	Client string `json:"client"`
}

// lesson returns the first question and the goals of a scenario, or nil if it has no goals.
func lesson(sc *scenario.Scenario, w *raftsim.World) *Lesson {
	goals := sc.Goals()
	if len(goals) == 0 {
		return nil
	}
	l := &Lesson{}
	if questions := sc.Questions(); len(questions) > 0 {
		q := &questions[0]
		l.Question = &Question{At: int64(q.At), Text: clip(q.Text), Choices: []QuestionChoice{}}
		for _, a := range q.Answers {
			l.Question.Choices = append(l.Question.Choices, QuestionChoice{clip(a.Text), a.Right})
		}
	}
	for i, result := range sc.GoalsAt(w) {
		g := Goal{Text: clip(result.Text), Reached: result.Reached, At: int64(result.At), Hints: []string{}, Offers: []Offer{}}
		for _, hint := range goals[i].Hints {
			g.Hints = append(g.Hints, clip(hint))
		}
		for _, o := range goals[i].Offers {
			g.Offers = append(g.Offers, Offer{Text: clip(o.Text), Action: o.Words, Member: memberOf(w, o.Action), Client: clientOf(o.Action)})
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
