package session

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// isCalmUntil moves the playhead forward while nothing happens that is worth watching. It returns
// false if that ends before a time, and stops there.
func (s *Session) isCalmUntil(to unit.Time) bool {
	for range maxEvents {
		w := s.timeline.World()
		if next, ok := w.Next(); !ok || next > to {
			return true
		}
		s.timeline.Step(1)
		if endsCalm(s.timeline.World()) {
			return false
		}
	}
	return false
}

// endsCalm reports whether the last event began something that is worth watching.
func endsCalm(w *raftsim.World) bool {
	events := w.Events()
	if slices.ContainsFunc(events, func(e trace.Event) bool { return e.Kind == trace.RoleChanged }) {
		return true
	}
	if !slices.ContainsFunc(events, sends) {
		return false
	}
	return slices.ContainsFunc(w.InFlight(), func(x raftsim.Flight) bool { return matters(w, &x) })
}

// sends reports whether a message or a request left with an event.
func sends(e trace.Event) bool {
	return slices.Contains([]trace.Kind{trace.MessageSent, trace.OpInvoked, trace.OpRetried, trace.OpArrived}, e.Kind)
}

// matters reports whether a vote, new entries or a client's request depend on a message.
func matters(w *raftsim.World, x *raftsim.Flight) bool {
	if x.Lost {
		return false
	}
	switch m := x.Message.(type) {
	case *raft.AppendEntries:
		return len(m.Entries) > 0
	case *raft.AppendEntriesReply:
		return !m.Success || m.Match > w.Committed()
	case *raft.InstallSnapshotReply:
		return false
	}
	return true
}
