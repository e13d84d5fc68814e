package session

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/view"
)

// seekAndCheck moves the playhead towards time to, but holds it just short until the history has been checked that
// far. It then sets s.seeking, so that an expensive check is spread over repeated UI commands.
func (s *Session) seekAndCheck(to unit.Time) {
	to = min(to, s.timeLimit())
	if now := s.timeline.World().Now(); to > 0 && to != now {
		if s.seek(to - 1); s.seeking {
			return
		}
		w := s.timeline.World()
		if w.Now() == to-1 && !s.builder.PrepareVerdict() {
			s.seeking = true
			return
		}
	}
	s.seek(to)
}

// seek moves the playhead towards time to, simulating at most maxEvents events. It sets s.seeking if it falls short.
func (s *Session) seek(to unit.Time) {
	to = min(to, s.timeLimit())
	s.timeline.Seek(to, maxEvents)
	s.seeking = s.timeline.World().Now() < to && s.hasMoreEvents()
}

// advanceWhileIdle executes the events up to time to, and reports whether all were routine, such as heartbeats. It
// stops early and returns false at the first other activity, or after maxEvents events.
func (s *Session) advanceWhileIdle(to unit.Time) bool {
	for range maxEvents {
		w := s.timeline.World()
		if next, ok := w.NextStepTime(); !ok || next > to {
			return true
		}
		s.timeline.Step(1)
		if startsActivity(s.timeline.World()) {
			return false
		}
	}
	return false
}

// startsActivity reports whether w's last step is worth showing: it changed a member's role, or sent a message while
// non-heartbeat traffic (view.IsSignificant) is in flight.
func startsActivity(w *raftsim.World) bool {
	events := w.Events()
	if slices.ContainsFunc(events, func(e trace.Event) bool { return e.Kind == trace.RoleChanged }) {
		return true
	}
	if !slices.ContainsFunc(events, isSendEvent) {
		return false
	}
	return slices.ContainsFunc(w.InFlight(), func(x raftsim.MessageView) bool { return view.IsSignificant(w, &x) })
}

// isSendEvent reports whether an event puts a message, request or response on the network.
func isSendEvent(e trace.Event) bool {
	return slices.Contains([]trace.Kind{trace.MessageSent, trace.OpInvoked, trace.OpRetried, trace.OpArrived}, e.Kind)
}

// leadIn is how much of a run is shown before the scenario's first action, so that viewers see the state it affects.
const leadIn = 50 * unit.Millisecond

// playbackStart returns the time at which playback begins: shortly before the first action or mark, or 0 if there is
// none. Actions at time 0 don't count, because they only set up the cluster.
func playbackStart(sc *scenario.Scenario) unit.Time {
	first := unit.MaxDuration
	for _, x := range sc.Config().Schedule {
		if _, repairs := x.Action.(action.Settle); x.At > 0 && !repairs {
			first = min(first, x.At)
		}
	}
	for _, m := range view.Marks(sc) {
		if m.Time > 0 {
			first = min(first, unit.Time(m.Time))
		}
	}
	if first == unit.MaxDuration {
		return 0
	}
	return max(0, first-leadIn)
}
