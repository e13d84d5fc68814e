package view

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// eventRecorder records the events just before the playhead, for the inspector and the space-time diagram. The result
// does not depend on how the playhead got there: after a jump, the missed events are replayed.
type eventRecorder struct {
	// count is the sequence number of the last recorded simulation event, or outOfSync if events were missed.
	count int64
	// member is the member whose Raft variables the UI's inspector panel shows, or 0 if there is none.
	member raft.ID
	// beforeStep and beforeChange are earlier states of the member selected in the UI, used to highlight changes.
	// They precede the current simulation step and the last event that affected the member, respectively. Either may
	// be nil.
	beforeStep, beforeChange *raftsim.MemberView
	// changedAt is the sequence number of the last event that affected the member selected in the UI.
	changedAt int64
	// window is how much simulated time the space-time (message sequence) diagram covers, or 0 if it is hidden.
	window  unit.Time
	diagram diagramBuffer
}

const (
	// maxRecentEvents is how many events before the playhead the inspector and the space-time diagram can look back.
	maxRecentEvents = 4000
	// outOfSync is stored in eventRecorder.count when a seek has skipped events, which the recorder must then replay.
	outOfSync = -1
)

// syncRecorder starts or updates the recording of recent simulation events, which the member inspector and the
// space-time diagram display. It stops recording if both panels are closed.
func (b *Builder) syncRecorder() {
	w := b.timeline.World()
	member := existingMember(w, b.options.Inspect)
	window := unit.Time(b.options.Window)
	if member == 0 && window == 0 {
		b.recorder = nil
		b.timeline.SetObserver(nil)
		return
	}

	// Start over if another member is selected, or the diagram was opened or closed.
	if r := b.recorder; r == nil || r.member != member || (r.window == 0) != (window == 0) {
		b.recorder = &eventRecorder{count: outOfSync, member: member}
	}
	b.recorder.window = window
	b.timeline.SetObserver(b.recorder)
	b.recorder.catchUp(b.timeline, w)
}

// Before is called before each simulation step. It saves the state of the member selected in the UI, so that the
// step's changes can be highlighted.
func (r *eventRecorder) Before(w *raftsim.World) {
	r.beforeStep = nil // the member may not exist yet
	if id := existingMember(w, int(r.member)); id != 0 {
		r.beforeStep = new(w.Member(id))
	}
}

// After is called after each simulation step, and records that step's events. After a seek has skipped steps, it
// records nothing until catchUp has replayed them.
func (r *eventRecorder) After(w *raftsim.World) {
	count := w.Steps()
	if r.count != count-1 {
		r.count = outOfSync
		r.diagram = diagramBuffer{}
		r.beforeChange = nil
	}
	if r.count == outOfSync && count != 1 { // events were missed, unless this is the run's first one
		return
	}

	r.count = count
	events := w.Events()
	if r.member != 0 && affectsMember(events, r.member) {
		r.beforeChange = r.beforeStep
		r.changedAt = count
	}
	if r.window != 0 {
		r.diagram.add(w, events)
	}
}

// affectsMember reports whether any of events happened at member id or delivered a message to it.
func affectsMember(events []trace.Event, id raft.ID) bool {
	for i := range events {
		e := &events[i]
		// In the events of a message, Member is the sender and Peer the receiver.
		isReceived := e.Peer == id && e.Kind == trace.MessageDelivered
		isLocal := e.Member == id && e.Kind != trace.MessageDelivered && e.Kind != trace.MessageDropped
		if isReceived || isLocal {
			return true
		}
	}
	return false
}

// catchUp brings r up to date with w after the playhead has jumped, by replaying the last maxRecentEvents events of t.
func (r *eventRecorder) catchUp(t *timeline.Timeline, w *raftsim.World) {
	if r.count == w.Steps() {
		return
	}

	*r = eventRecorder{member: r.member, window: r.window}
	replay := t.WorldAt(w.Steps() - maxRecentEvents)
	r.count = replay.Steps()
	r.diagram.commit = replay.Inspector().CommitIndex()
	for replay.Steps() < w.Steps() {
		r.Before(replay)
		replay.Step()
		r.After(replay)
	}
}

// previousState returns the state that r.member, the member selected in the UI, had before the last event that
// affected it. It returns nil if none of w's last maxRecentEvents events did.
func (r *eventRecorder) previousState(w *raftsim.World) *raftsim.MemberView {
	if r.changedAt <= w.Steps()-maxRecentEvents {
		return nil
	}
	return r.beforeChange
}
