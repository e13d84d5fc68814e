package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/evidence"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Evidence returns tables, such as the members' logs, that describe the cluster at the end of the step that violated a
// property. It returns nil if there is no violation or nothing to show. It might have to replay the run up to that
// step.
func (w *World) Evidence() []trace.Table {
	if w.violation != nil && w.config.ContinueAfterViolation {
		return w.replay(func(*World) {}).Evidence()
	}
	if w.violation == nil || w.halted { // a panic leaves the step unfinished
		return nil
	}

	s := snapshotOf(w)
	s.Safety, s.HasUserMachine = &w.safety, w.config.Machine != nil
	s.Network, s.UsualLink, s.Heartbeat = &w.network, w.config.Network, w.config.Timing.Heartbeat
	s.Replay = func(observe func(*evidence.Snapshot)) bool {
		return w.replay(func(again *World) { observe(snapshotOf(again)) }).Hash() == w.Hash()
	}
	for i := range s.Members {
		if m := &s.Members[i]; m.StartError == nil && m.Node == nil {
			_, _, m.StartError = w.openUnchecked(w.host(m.ID))
		}
	}
	for i := range w.clients {
		if op := w.clients[i].op; op >= 0 {
			s.Pending = append(s.Pending, w.record.Op(op))
		}
	}

	check := &w.settle
	s.Waited, s.Unmet = w.now-check.start, check.unmet
	isCatchingUp := func(id raft.ID) bool { return w.Replica(id) != nil && check.lags(w, id) }
	if len(s.Unmet) > 0 && check.isCatchUpOverdue(w) && slices.ContainsFunc(check.leadership.connected, isCatchingUp) {
		s.CatchUpLimit = check.catchUpLimit(w)
	}
	return evidence.Tables(s)
}

// snapshotOf returns the parts of a snapshot that are cheap enough to take after every step.
func snapshotOf(w *World) *evidence.Snapshot {
	s := &evidence.Snapshot{Now: w.now, Violation: w.violation, Events: w.events}
	for _, id := range w.MemberIDs() {
		h := w.host(id)
		m := evidence.Member{
			ID: id, Replica: h.replica, Node: h.core(), StartError: h.fatalErr,
			Cluster: h.cluster, IsAbandoned: w.isAbandoned(h), IsRemoved: h.isRemoved(),
			IsPaused: h.paused, IsStalled: h.stalled, HasSlowDisk: h.slowDisk.Factor > 1,
			HasWrongClock: h.hasClockFault, HasUnsyncedWrites: h.storage.Unsynced() > 0,
		}
		if h.replica != nil {
			m.Synced = min(m.Node.Durable(), max(h.syncedIndex, m.Node.Snapshot().Last.Index))
		}
		s.Members = append(s.Members, m)
	}
	return s
}

// replay returns a new world that has repeated the run up to its first violation, and calls observe after each step.
func (w *World) replay(observe func(again *World)) *World {
	c := w.Config()
	c.ContinueAfterViolation = false
	c.OnChoice = nil
	again, _ := New(c) // it was valid for w
	for again.HasStepBy(w.violation.Time) {
		again.Step()
		observe(again)
	}
	return again
}
