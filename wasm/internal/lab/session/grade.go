package session

import (
	"strings"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/homework"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// listGoals returns the goals of sc for the lab. The lab has no buttons for the offers, so a last hint lists them.
func listGoals(sc *scenario.Scenario, w *raftsim.World) (goals []protocol.Goal) {
	for i, result := range sc.GoalsAt(w) {
		g := sc.Goals()[i]
		goals = append(goals, protocol.Goal{Text: result.Text, Reached: result.Reached, Hints: g.Hints})

		var actions []string
		for _, o := range g.Offers {
			actions = append(actions, o.ActionText)
		}
		if len(actions) > 0 {
			goals[i].Hints = append(goals[i].Hints,
				"The task offers these actions: "+strings.Join(actions, "; ")+".")
		}
	}
	return goals
}

// grade stores the link to the current run in s.result, and the grade that it would get for the task in taskText. If
// taskText is empty, the run is its own task.
func (s *Session) grade(run *scenario.Scenario, taskText string) (err error) {
	task := run
	if taskText != "" {
		if task, err = parseTask(taskText); err != nil {
			return err
		}
	}

	if err := s.share(run); err != nil {
		return err
	}
	r := homework.Check(task, run, nil)
	s.result.Grade = &protocol.Grade{Earned: r.Earned, Reason: display.Truncate(r.Reason, protocol.MaxProblemLength)}
	return nil
}

// parseTask reads a scenario or a link to one. Scenarios come first because their comments can contain links.
func parseTask(text string) (*scenario.Scenario, error) {
	if task, err := scenario.Parse(text); err == nil {
		return task, nil
	}

	l, err := link.Parse(text)
	if err != nil {
		return nil, err
	}
	return l.Scenario, nil
}

// submission returns the scenario of the visit. If the user has played beyond its end and reached a goal
// there, the scenario is extended, so that a replay reaches that goal too.
func (s *Session) submission() (*scenario.Scenario, error) {
	sc, err := scenario.Parse(s.run.Text())
	if err != nil {
		return nil, err
	}

	last := unit.Time(0)
	for _, g := range sc.GoalsAt(s.run.World()) {
		last = max(last, g.At)
	}
	if last <= sc.Length() {
		return sc, nil
	}
	return sc.WithLength(last)
}
