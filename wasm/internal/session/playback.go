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

// seekAndCheck moves the playhead towards targetTime, but stops just short until the client history has been checked
// that far. Meanwhile it sets s.seeking, so that an expensive check is spread over several UI commands.
func (s *Session) seekAndCheck(targetTime unit.Time) {
	targetTime = min(targetTime, s.timeLimit())
	if now := s.timeline.World().Now(); targetTime > 0 && targetTime != now {
		s.seek(targetTime - 1)
		hasArrived := s.timeline.World().Now() == targetTime-1
		s.seeking = s.seeking || (hasArrived && !s.builder.PrepareVerdict())
		if s.seeking {
			return
		}
	}
	s.seek(targetTime)
}

// seek moves the playhead towards targetTime, simulating at most maxEvents events. It sets s.seeking if it does not
// get there.
func (s *Session) seek(targetTime unit.Time) {
	targetTime = min(targetTime, s.timeLimit())
	s.timeline.Seek(targetTime, maxEvents)
	s.seeking = s.timeline.World().Now() < targetTime && s.hasEventBy(s.timeLimit())
}

// advanceWhileIdle executes the events up to targetTime, and reports whether all were routine, such as heartbeats. It
// stops early and returns false at the first other activity, or after maxEvents events.
func (s *Session) advanceWhileIdle(targetTime unit.Time) bool {
	for range maxEvents {
		if !s.hasEventBy(targetTime) {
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
	return slices.ContainsFunc(w.Inspector().InFlight(), func(x raftsim.MessageView) bool {
		return view.IsSignificant(w, &x)
	})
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
