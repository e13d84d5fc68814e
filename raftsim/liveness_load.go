package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Workloads can ask for more than a correct cluster can do. The check does not compute how much that is. It only asks
// whether there is a bottleneck at all: members take no CPU time, so usually there is none. With a bottleneck, a
// failure counts only if it remains after the workloads have stopped. Whether our Raft uses a bottleneck well is tested
// by comparing it with etcd's, in tools/compat/etcdraft.

// observeLoad stops the workloads if that is due, and looks for a bottleneck while they run. If they have just ended
// and may have overloaded the cluster, it starts the check again for the remaining time, and returns true.
func (w *World) observeLoad() (hasRestarted bool) {
	s := &w.settle
	w.draining = w.draining || s.mustDrain(w.now)
	if !s.hasLoad {
		return false
	}

	if s.overload == "" && s.tenure.hasQuorum {
		if text := w.describeBottleneck(); text != "" {
			s.overload = "the workloads may overload it, because " + text + "; to stop them, add drain-after"
		}
	}

	remaining := s.start + s.within - w.now
	if s.hasLoad = w.hasLoad(); s.hasLoad || s.overload == "" || remaining == 0 {
		return false
	}
	w.startSettleCheck(remaining, s.wasDisturbed)
	return true
}

// hasLoad reports whether a workload may still send requests.
func (w *World) hasLoad() bool {
	for i := range w.clients {
		if w.clients[i].workload != nil {
			return !w.draining
		}
	}
	return false
}

// describeBottleneck says what limits the throughput of the leader and its connected members, or returns "".
func (w *World) describeBottleneck() string {
	c, t := &w.config, &w.settle.tenure
	if c.RaftLimits != (RaftLimits{}) || c.Options.StopAndWait || c.Batch < defaultBatch {
		return "the settings limit what the leader sends"
	}

	isCongested := func(from, to raft.ID) bool {
		return w.network.Settings(from, to).Bandwidth > 0 && w.network.Backlog(w.now, from, to) > c.Timing.Heartbeat
	}
	for _, id := range t.connected {
		switch {
		case isCongested(t.leader, id) || isCongested(id, t.leader):
			return "messages queue up between the leader and " + raft.Name(id)
		case w.host(id).stalled && len(w.operator.changes) > 0: // the operator waits for a responsive leader
			return "the disk of " + raft.Name(id) + " keeps it busy"
		}
	}
	return ""
}

// isDrained reports whether the check has stopped the workloads, and the connected members and their clients have
// finished all work.
func (w *World) isDrained() bool {
	s, t := &w.settle, &w.settle.tenure
	if !s.mustDrain(w.now) || t.reached < t.target || len(w.responses.pending) > 0 {
		return false
	}

	for i := range w.clients {
		if c := &w.clients[i]; c.op >= 0 && slices.Contains(t.connected, w.record.Op(c.op).Member) {
			return false
		}
	}
	return !slices.ContainsFunc(t.connected, func(id raft.ID) bool { return !w.host(id).probe.isComplete() })
}

// mustDrain reports whether the time of action.Settle.DrainAfter has come.
func (s *settleCheck) mustDrain(now unit.Time) bool {
	lastFault := s.start + s.within - s.action.Within // the end of the load may have started the check again
	return s.action.DrainAfter > 0 && now >= lastFault+s.action.DrainAfter
}
