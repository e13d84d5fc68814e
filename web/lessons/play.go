package lessons

import (
	"hash/fnv"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// patience is how long a reader waits for a goal after its last offer.
const patience = 30 * unit.Second

// Play plays a lesson as a reader does who only follows its offers: it begins at the question, and
// carries out the offers of each goal that is not reached, with a pause after each. It gives up at the
// first goal that they don't lead to, and returns the goals at the end. observe, if not nil, is called for every event.
func Play(sc *scenario.Scenario, pause unit.Time, observe func(*trace.Event)) ([]scenario.GoalResult, error) {
	w, err := raftsim.New(sc.Config())
	if err != nil {
		return nil, err
	}
	sc.TrackGoals(w)
	// until runs the world up to a time, or until a goal is reached, if there is one.
	until := func(to unit.Time, goal int) {
		for next, ok := w.NextStepTime(); ok && next <= to; next, ok = w.NextStepTime() {
			if goal >= 0 && sc.GoalsAt(w)[goal].Reached {
				return
			}
			w.Step()
			for i := range w.Events() {
				if observe != nil {
					observe(&w.Events()[i])
				}
			}
		}
		w.RunUntil(to)
	}
	if questions := sc.Questions(); len(questions) > 0 {
		until(questions[0].At, -1)
	}
	for i, g := range sc.Goals() {
		for _, offer := range g.Offers {
			if sc.GoalsAt(w)[i].Reached || w.Schedule(action.Scheduled{At: w.Now() + 1, Action: offer.Action}) != nil {
				break
			}
			until(w.Now()+pause, -1)
		}
		if until(w.Now()+patience, i); !sc.GoalsAt(w)[i].Reached {
			break
		}
	}
	return sc.GoalsAt(w), nil
}

// ForStudent returns a lesson with a seed that belongs to a student's ID, so that each student has
// another run. If the lesson has offers, they lead to the goals there too.
func ForStudent(sc *scenario.Scenario, id string) *scenario.Scenario {
	const seeds, tries = 1_000_000, 100
	h := fnv.New64a()
	h.Write([]byte(strings.ToLower(strings.TrimSpace(id))))
	first := 1 + h.Sum64()%seeds
	hasOffers := slices.ContainsFunc(sc.Goals(), func(g scenario.Goal) bool { return len(g.Offers) > 0 })
	for i := uint64(0); hasOffers && i < tries; i++ {
		own := sc.WithSeed(first + i)
		goals, err := Play(own, unit.Second, nil)
		if err == nil && !slices.ContainsFunc(goals, func(g scenario.GoalResult) bool { return !g.Reached }) {
			return own
		}
	}
	return sc.WithSeed(first)
}
