package session

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// observer records the last events before the playhead for the frame. The result does not
// depend on how the playhead got there: after a jump, the missed events are replayed.
type observer struct {
	// count is the number of the last recorded event, or gap.
	count int64
	// member is the observed member, or 0.
	member raft.ID
	// was is the member before the current step. old is the member before the last event that
	// affected it, and at the number of that event. Both can be nil.
	was, old *raftsim.MemberView
	at       int64
	// recent contains the last arrows and points, if window is not 0.
	window unit.Time
	recent recent
}

const (
	// maxBack is the number of past events that can be shown.
	maxBack = 4000
	gap     = -1
)

// observe makes the session record what the page shows. It observes nothing that the page does
// not show.
func (s *Session) observe() {
	w := s.timeline.World()
	member, window := looksAt(w, s.look.Inspect), unit.Time(s.look.Window)
	if member == 0 && window == 0 {
		s.observer = nil
		s.timeline.SetObserver(nil)
		return
	}
	if x := s.observer; x == nil || x.member != member || (x.window == 0) != (window == 0) {
		s.observer = &observer{count: gap, member: member, window: window}
	}
	s.observer.window = window
	s.timeline.SetObserver(s.observer)
	s.observer.catchUp(s.timeline, w)
}

// Before records the state before a step.
func (x *observer) Before(w *raftsim.World) {
	x.was = nil // the member may not exist yet
	if id := looksAt(w, int(x.member)); id != 0 {
		v := w.Member(id)
		x.was = &v
	}
}

// After records the events of a step.
func (x *observer) After(w *raftsim.World) {
	count := w.Count()
	if x.count != count-1 {
		x.count = gap
		x.recent = recent{}
		x.old = nil
	}
	if x.count == gap && !x.fills(count) {
		return
	}
	x.count = count
	x.note(w)
}

// fills reports whether recording can start at an event, because nothing came before it.
func (x *observer) fills(count int64) bool { return count == 1 }

func (x *observer) note(w *raftsim.World) {
	events := w.Events()
	if x.member != 0 && concerns(events, x.member) {
		x.old, x.at = x.was, w.Count()
	}
	if x.window != 0 {
		x.recent.add(w, events)
	}
}

// concerns reports whether events affected a member.
func concerns(events []trace.Event, id raft.ID) bool {
	for i := range events {
		e := &events[i]
		if e.Member == id && e.Kind != trace.MessageDelivered && e.Kind != trace.MessageDropped ||
			e.Peer == id && e.Kind == trace.MessageDelivered {
			return true
		}
	}
	return false
}

// catchUp replays the missed events, if there are any.
func (x *observer) catchUp(t *timeline.Timeline, w *raftsim.World) {
	if x.count == w.Count() {
		return
	}
	*x = observer{count: gap, member: x.member, window: x.window}
	again := t.WorldAt(w.Count() - maxBack)
	x.count, x.recent.commit = again.Count(), again.Committed()
	for again.Count() < w.Count() {
		x.Before(again)
		again.Step()
		x.count = again.Count()
		x.note(again)
	}
}

// before returns the member before the last event that affected it, or nil if that was too long
// ago.
func (x *observer) before(w *raftsim.World) *raftsim.MemberView {
	if x.old == nil || x.at <= w.Count()-maxBack {
		return nil
	}
	return x.old
}
