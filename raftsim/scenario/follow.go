package scenario

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// GoalResult is a goal, and when it was reached.
type GoalResult struct {
	Text    string
	Reached bool
	At      unit.Time
}

// goalState is the progress towards a goal, with the time of its last change.
type goalState struct {
	goalProgress
	at unit.Time
}

// TrackGoals makes a world of this scenario keep track of the goals.
func (s *Scenario) TrackGoals(w *raftsim.World) {
	if len(s.goals) > 0 {
		w.Derive(s.updateGoals)
	}
}

// updateGoals returns the []goalState after a step of a world. It never modifies the previous slice, which clones of the
// world share.
func (s *Scenario) updateGoals(w *raftsim.World, before any) any {
	old, _ := before.([]goalState)
	if old == nil {
		old = make([]goalState, len(s.goals))
		before = old
	}
	var changed []goalState
	for i := range s.goals {
		p := s.goals[i].advance(old[i].goalProgress, w)
		if p == old[i].goalProgress {
			continue
		}
		if changed == nil {
			changed = slices.Clone(old)
		}
		changed[i] = goalState{p, w.Now()}
	}
	if changed == nil {
		return before
	}
	return changed
}

// GoalsAt reports which goals w has reached. w must have been passed to TrackGoals, or be a clone of such a world.
func (s *Scenario) GoalsAt(w *raftsim.World) []GoalResult {
	states, _ := w.Derived().([]goalState)
	var list []GoalResult
	for i := range s.goals {
		g := GoalResult{Text: s.goals[i].Text}
		if states != nil && s.goals[i].isReached(states[i].goalProgress) {
			g.Reached, g.At = true, states[i].at
		}
		list = append(list, g)
	}
	return list
}
