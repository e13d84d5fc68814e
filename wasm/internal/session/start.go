package session

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// leadIn is how much of a run is shown before the scenario's first action, so that viewers see the state it affects.
const leadIn = 50 * unit.Millisecond

// playbackStart returns the time at which playback begins: shortly before the first action or mark, or 0 if there is
// none. Actions at time 0 don't count, because they only set up the cluster.
func playbackStart(sc *scenario.Scenario) unit.Time {
	first := scenario.MaxRun
	for _, x := range sc.Config().Schedule {
		if _, repairs := x.Action.(action.Settle); x.At > 0 && !repairs {
			first = min(first, x.At)
		}
	}
	for _, m := range Marks(sc) {
		if m.Time > 0 {
			first = min(first, unit.Time(m.Time))
		}
	}
	if first == scenario.MaxRun {
		return 0
	}
	return max(0, first-leadIn)
}
