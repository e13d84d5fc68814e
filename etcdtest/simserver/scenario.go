package simserver

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Scenario returns the text of a scenario file that repeats the simulation w so far, without its real clients. It
// returns an error if the scenario language can't express part of the run.
func Scenario(w *raftsim.World) (string, error) { return ScenarioSince(w, -1, "") }

// ScenarioSince is like Scenario, but includes only the actions after the given time. It keeps all clients and all
// membership changes, to which later actions may refer. bug names the bug that is enabled in the world, or is "".
func ScenarioSince(w *raftsim.World, after unit.Time, bug string) (string, error) {
	c := w.Config()
	c.Schedule = slices.DeleteFunc(slices.Clone(c.Schedule), func(s action.Scheduled) bool {
		_, changes := action.Innermost(s.Action).(action.Reconfigure)
		return s.At > w.Now() || s.At <= after && !changes
	})
	return scenario.Write(&c, w.Now(), bug)
}
