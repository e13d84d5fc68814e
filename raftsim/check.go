package raftsim

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// report ends the run with a violation. It does nothing if v is nil or the run has already ended.
func (w *World) report(v *trace.Violation) {
	if v == nil || w.violation != nil {
		return
	}
	v.Time, v.Step, v.Excuse = w.now, w.steps, w.excuse
	w.violation = v
	e := trace.Event{Kind: trace.PropertyViolated, Err: v}
	if len(v.Members) > 0 {
		e.Member = v.Members[0]
	}
	w.emit(e)
}

// violate reports a violation of a property.
func (w *World) violate(property string, members []raft.ID, format string, args ...any) {
	w.report(&trace.Violation{Property: property, Members: members, Detail: fmt.Sprintf(format, args...)})
}
