package scenario

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// eventCounter counts elections and expected events during a run.
type eventCounter struct {
	sc     *Scenario
	result *Result
}

func (w *eventCounter) observe(e *raftsim.Event, observe func(*raftsim.Event)) {
	switch {
	case e.Kind == raftsim.RoleChanged && e.Role == raft.Leader:
		w.result.Elections++
	case e.Kind == raftsim.Settled:
		w.result.SettledAt = e.Time
	}
	for i := range w.sc.countPatterns {
		if w.sc.countPatterns[i].Matches(e) {
			w.result.counts[i]++
		}
	}
	if observe != nil {
		observe(e)
	}
}
