package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
)

// Workloads can ask for more than a correct cluster can do. The check does not compute how much that is. It only asks
// whether there is a bottleneck at all: members take no CPU time, so usually there is none. With a bottleneck, a
// failure counts only if it remains after the workloads have stopped. Whether our Raft uses a bottleneck well is tested
// by comparing it with etcd's, in tools/compat/etcdraft.

// observeLoad looks for a bottleneck while the workloads run. If they have ended, and may have kept the cluster from
// settling, it starts the check again for the remaining time, and returns true.
func (w *World) observeLoad() (hasRestarted bool) {
	s := &w.settle
	remaining := s.start + s.within - w.now
	if w.hasLoad() {
		w.observeBottlenecks()
	} else if s.overload != "" && s.result == nil && remaining > 0 {
		deposed := s.deposed
		wasCongested := s.isCongested
		w.startSettleCheck(remaining, s.wasDisturbed)
		if !wasCongested { // no other bottleneck explains a lost leader
			s.deposed = deposed
		}
		return true
	}
	return false
}

// hasLoad reports whether a workload may still send requests.
func (w *World) hasLoad() bool {
	for i := range w.clients {
		if w.clients[i].workload != nil {
			return !w.isDraining()
		}
	}
	return false
}

// observeBottlenecks records what limits the throughput of the leader and its connected members, if anything does.
func (w *World) observeBottlenecks() {
	c := &w.config
	s := &w.settle
	t := &w.settle.tenure
	if !t.hasQuorum {
		return
	}
	isCongested := func(from, to raft.ID) bool {
		return w.network.Settings(from, to).Bandwidth > 0 && w.network.Backlog(w.now, from, to) > c.Timing.Heartbeat
	}

	for _, id := range t.connected {
		switch {
		case s.isCongested: // keep that reason, because it excuses the most
		case isCongested(t.leader, id) || isCongested(id, t.leader):
			s.overload = "messages queue up between the leader and " + raft.Name(id)
			s.isCongested = true
		case w.hasLoweredLimits() || c.Options.StopAndWait || c.Batch < defaultBatch:
			s.overload = "the settings limit what the leader sends"
		case w.host(id).stalled && len(w.operator.changes) > 0: // the operator waits for a responsive leader
			s.overload = raft.Name(id) + " is busy waiting for its disk"
		}
	}
}

// hasLoweredLimits reports whether Config.RaftLimits sets any limit below its default.
func (w *World) hasLoweredLimits() bool {
	limits := w.raftLimits()
	defaults := raft.DefaultConfig(1)
	RaftLimits{}.applyTo(&defaults)
	return limits.MaxMessageBytes < defaults.MaxMessageBytes ||
		limits.MaxInflight < defaults.MaxInflight ||
		limits.MaxInflightBytes < defaults.MaxInflightBytes ||
		limits.MaxUncommittedBytes < defaults.MaxUncommittedBytes ||
		limits.MaxKeepEntries < defaults.MaxKeepEntries
}

// overloadExemption says how the workloads may have kept the cluster from settling, or returns "". Only a link's queue
// can delay votes and pings, and so cost a leader.
func (s *settleCheck) overloadExemption() string {
	lacksLeader := s.tenure.leader == 0 || s.deposed > maxDeposed
	if s.overload == "" || (lacksLeader && !s.isCongested) {
		return ""
	}
	return "the workloads may overload it, because " + s.overload + "; to stop them, add drain-after"
}

// observeRequests probes each member at which a client's request hangs, and allows time for the forwarded writes that
// wait on the way to the leader.
func (w *World) observeRequests() {
	s := &w.settle
	t := &w.settle.tenure
	for i := range w.clients {
		if c := &w.clients[i]; c.op >= 0 {
			if op := w.record.Op(c.op); op.Called >= s.start && w.now > op.Called+w.config.Timing.Election.Max {
				w.repeatProbe(op.Member)
			}
		}
	}

	if !t.hasQuorum {
		return
	}
	for _, id := range t.connected {
		s.maxTransferTime = max(s.maxTransferTime, transferSlack*w.network.Backlog(w.now, id, t.leader))
	}
}

// isDrained reports whether the check has stopped the workloads, and the connected members and their clients have
// finished all work.
func (w *World) isDrained() bool {
	s := &w.settle
	t := &w.settle.tenure
	// An earlier action.Settle may have stopped the workloads, but only one with DrainAfter may end early.
	hasStopped := s.action.DrainAfter > 0 && w.isDraining()
	isCatchingUp := t.reached < t.target
	if !hasStopped || isCatchingUp || len(w.responses.pending) > 0 {
		return false
	}

	for i := range w.clients {
		if c := &w.clients[i]; c.op >= 0 && slices.Contains(t.connected, w.record.Op(c.op).Member) {
			return false
		}
	}
	return !slices.ContainsFunc(t.connected, func(id raft.ID) bool { return !w.host(id).probe.isComplete() })
}

// isDraining reports whether action.Settle.DrainAfter has stopped the workloads.
func (w *World) isDraining() bool { return w.drainAt > 0 && w.now >= w.drainAt }
