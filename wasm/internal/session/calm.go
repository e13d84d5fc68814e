package session

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// advanceWhileIdle steps through the events up to a time, and reports whether the cluster stayed idle. Otherwise the
// playhead stops at the first activity, or when the command's budget runs out.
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

// startsActivity reports whether the last step changed a role, or sent a message while a significant one is in
// flight.
func startsActivity(w *raftsim.World) bool {
	events := w.Events()
	if slices.ContainsFunc(events, func(e trace.Event) bool { return e.Kind == trace.RoleChanged }) {
		return true
	}
	if !slices.ContainsFunc(events, isSendEvent) {
		return false
	}
	return slices.ContainsFunc(w.InFlight(), func(x raftsim.MessageView) bool { return IsSignificant(w, &x) })
}

// isSendEvent reports whether an event puts a message, request or response on the network.
func isSendEvent(e trace.Event) bool {
	return slices.Contains([]trace.Kind{trace.MessageSent, trace.OpInvoked, trace.OpRetried, trace.OpArrived}, e.Kind)
}

// IsSignificant reports whether a vote, new entries or a client's request depend on a message.
func IsSignificant(w *raftsim.World, x *raftsim.MessageView) bool {
	if x.Lost {
		return false
	}
	switch m := x.Message.(type) {
	case *raft.AppendEntries:
		return len(m.Entries) > 0
	case *raft.AppendEntriesReply:
		return !m.Success || m.Match > w.CommitIndex()
	case *raft.InstallSnapshotReply:
		return false
	}
	return true
}
