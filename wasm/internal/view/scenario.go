package view

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/describe"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// lessonState returns sc's first quiz question and its goals with their progress in w, or nil if sc has no goals.
func lessonState(sc *scenario.Scenario, w *raftsim.World) *protocol.Lesson {
	goals := sc.Goals()
	if len(goals) == 0 {
		return nil
	}
	l := &protocol.Lesson{}
	if questions := sc.Questions(); len(questions) > 0 {
		q := &questions[0]
		l.Question = &protocol.Question{At: int64(q.At), Text: describe.Clip(q.Text)}
		for _, a := range q.Answers {
			l.Question.Choices = append(l.Question.Choices, protocol.QuestionChoice{
				Text:    describe.Clip(a.Text),
				Correct: a.Right,
			})
		}
	}
	for i, result := range sc.GoalsAt(w) {
		g := protocol.Goal{Text: describe.Clip(result.Text), Reached: result.Reached, At: int64(result.At)}
		for _, hint := range goals[i].Hints {
			g.Hints = append(g.Hints, describe.Clip(hint))
		}
		for _, o := range goals[i].Offers {
			g.Offers = append(g.Offers, protocol.Offer{
				Text:   describe.Clip(o.Text),
				Action: o.ActionText,
				Member: targetMember(w, o.Action),
				Client: targetClient(o.Action),
			})
		}
		l.Goals = append(l.Goals, g)
	}
	return l
}

// targetMember returns the ID of the first member that action a applies to, or 0 if there is none. It resolves the
// target `leader` to w's current leader.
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

// targetClient returns the name of the client that action a applies to, or "" if there is none.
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

// Marks returns the captions (`say` lines) and bookmarks (`mark` lines) of sc, ordered by time.
func Marks(sc *scenario.Scenario) []protocol.Mark {
	var list []protocol.Mark
	for _, m := range sc.Marks() {
		list = append(list, protocol.Mark{Time: int64(m.At), Text: describe.Clip(m.Name)})
	}
	for _, c := range sc.Captions() {
		list = append(list, protocol.Mark{Time: int64(c.At), Text: describe.Clip(c.Text)})
	}
	slices.SortStableFunc(list, func(a, b protocol.Mark) int { return cmp.Compare(a.Time, b.Time) })
	return list
}

// maxCaptionLength is the maximum length of a caption, in characters.
const maxCaptionLength = 600

// captionAt returns the text of sc's last caption at or before now, or "" if there is none.
func captionAt(sc *scenario.Scenario, now unit.Time) string {
	text := ""
	for _, c := range sc.Captions() {
		if c.At <= now {
			text = c.Text
		}
	}
	return describe.Truncate(text, maxCaptionLength)
}
