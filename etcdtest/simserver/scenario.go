package simserver

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Scenario returns what has happened in a world so far as a scenario, which makes the same run without the clients. The error
// says for which part there are no words.
func Scenario(w *raftsim.World) (string, error) { return Part(w, -1, "") }

// Part returns what was done to a world after a time as a scenario, which ends now. It has all clients, and the earlier
// changes of members, because actions may name the new ones. Bug is the name of the bug in the world, "" for none.
func Part(w *raftsim.World, after unit.Time, bug string) (string, error) {
	c := w.Config()
	c.Schedule = slices.DeleteFunc(slices.Clone(c.Schedule), func(s action.Scheduled) bool {
		_, changes := action.Innermost(s.Action).(action.Reconfigure)
		return s.At > w.Now() || s.At <= after && !changes
	})
	return scenario.Write(&c, w.Now(), bug)
}
