package session

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// before is how much of a run is shown before the first thing that a scenario makes happen, so
// that people see what it happens to.
const before = 50 * unit.Millisecond

// start returns the time from which a scenario is worth watching. Actions at time 0 only set up
// the cluster. Where nothing follows them, that is the beginning.
func start(sc *scenario.Scenario) unit.Time {
	first := scenario.MaxRun
	for _, x := range sc.Config().Schedule {
		if _, repairs := x.Action.(action.Settle); x.At > 0 && !repairs {
			first = min(first, x.At)
		}
	}
	for _, m := range marksOf(sc) {
		if m.Time > 0 {
			first = min(first, unit.Time(m.Time))
		}
	}
	if first == scenario.MaxRun {
		return 0
	}
	return max(0, first-before)
}
