package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/timing"
)

// Workloads can ask for more than a correct cluster can do. The check does not compute how much that is. It only asks
// whether there is a bottleneck at all: members take no CPU time, so usually there is none. With a bottleneck, a
// failure counts only if it remains after the workloads have stopped. Whether our Raft uses a bottleneck well is tested
// by comparing it with etcd's, in tools/compat/etcdraft.

// observeLoad looks for a bottleneck while the workloads run. If they have ended, and may have kept the cluster from
// settling, it starts the check again for the remaining time, and returns true.
func (s *settleCheck) observeLoad(w *World) (hasRestarted bool) {
	remaining := s.start + s.within - w.now
	if hasLoad(w) {
		s.observeBottlenecks(w)
	} else if s.bottleneck.kind != noBottleneck && s.result == nil && remaining > 0 {
		deposed := s.deposed
		wasCongested := s.bottleneck.kind == congestedLink
		s.begin(w, remaining, s.wasDisturbed)
		if !wasCongested { // no other bottleneck explains a lost leader
			s.deposed = deposed
		}
		return true
	}
	return false
}

// hasLoad reports whether a workload may still send requests.
func hasLoad(w *World) bool {
	for i := range w.clients {
		if w.clients[i].workload != nil {
			return !w.isDraining()
		}
	}
	return false
}

// observeBottlenecks records what limits the throughput of the leader and its connected members, if anything does.
func (s *settleCheck) observeBottlenecks(w *World) {
	c := &w.config
	l := &s.leadership
	if !l.hasQuorum {
		return
	}
	isCongested := func(from, to raft.ID) bool {
		return w.network.Settings(from, to).Bandwidth > 0 && w.network.Backlog(w.now, from, to) > c.Timing.Heartbeat
	}

	for _, id := range l.connected {
		switch {
		case s.bottleneck.kind == congestedLink: // keep that reason, because it excuses the most
		case isCongested(l.leader, id) || isCongested(id, l.leader):
			s.bottleneck = bottleneck{congestedLink, id}
		case hasLoweredLimits(w) || c.Options.StopAndWait || c.Batch < defaultBatch:
			s.bottleneck = bottleneck{loweredLimits, id}
		case w.host(id).stalled && len(w.operator.changes) > 0: // the operator waits for a responsive leader
			s.bottleneck = bottleneck{busyDisk, id}
		}
	}
}

// hasLoweredLimits reports whether Config.RaftLimits sets any limit below its default.
func hasLoweredLimits(w *World) bool {
	limits := raftLimits(w)
	defaults := raft.DefaultConfig(1)
	RaftLimits{}.applyTo(&defaults)
	return limits.MaxMessageBytes < defaults.MaxMessageBytes ||
		limits.MaxInflight < defaults.MaxInflight ||
		limits.MaxInflightBytes < defaults.MaxInflightBytes ||
		limits.MaxUncommittedBytes < defaults.MaxUncommittedBytes ||
		limits.MaxKeepEntries < defaults.MaxKeepEntries
}

// overloadExemption says how the workloads may have kept the cluster from settling, if they may. Only a link's queue
// can delay votes and pings, and so cost a leader.
func (s *settleCheck) overloadExemption() exemption {
	lacksLeader := s.leadership.leader == 0 || s.deposed > maxDeposed
	if s.bottleneck.kind == noBottleneck || (lacksLeader && s.bottleneck.kind != congestedLink) {
		return exemption{}
	}
	return exemption{overloaded, s.bottleneck}
}

// observeRequests probes each member at which a client's request hangs, and allows time for the forwarded writes that
// wait on the way to the leader.
func (s *settleCheck) observeRequests(w *World) {
	l := &s.leadership
	for i := range w.clients {
		if c := &w.clients[i]; c.op >= 0 {
			if op := w.record.Op(c.op); op.Called >= s.start && w.now > op.Called+w.config.Timing.Election.Max {
				s.repeatProbe(w, op.Member)
			}
		}
	}

	if !l.hasQuorum {
		return
	}
	for _, id := range l.connected {
		s.maxTransferTime = max(s.maxTransferTime, timing.Slack*w.network.Backlog(w.now, id, l.leader))
	}
}

// isDrained reports whether the check has stopped the workloads, and the connected members and their clients have
// finished all work.
func (s *settleCheck) isDrained(w *World) bool {
	l := &s.leadership
	// An earlier action.Settle may have stopped the workloads, but only one with DrainAfter may end early.
	hasStopped := s.action.DrainAfter > 0 && w.isDraining()
	isCatchingUp := l.reached < l.target
	if !hasStopped || isCatchingUp || len(w.responses.pending) > 0 {
		return false
	}

	for i := range w.clients {
		if c := &w.clients[i]; c.op >= 0 && slices.Contains(l.connected, w.record.Op(c.op).Member) {
			return false
		}
	}
	return !slices.ContainsFunc(l.connected, func(id raft.ID) bool { return !w.host(id).probe.isComplete() })
}
