package scenario

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// eventCounter counts elections and expected events during a run.
type eventCounter struct {
	sc     *Scenario
	result *Result
}

func (w *eventCounter) observe(e *trace.Event, observe func(*trace.Event)) {
	switch {
	case e.Kind == trace.RoleChanged && e.Role == raft.Leader:
		w.result.Elections++
	case e.Kind == trace.Settled:
		w.result.SettledAt = e.Time
	}
	for i := range w.sc.countPatterns {
		if e.Matches(&w.sc.countPatterns[i]) {
			w.result.counts[i]++
		}
	}
	if observe != nil {
		observe(e)
	}
}
