package raftsim

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/internal/timing"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// livenessExemption returns a condition of Liveness that does not hold now, if there is one.
func (s *settleCheck) livenessExemption(w *World) exemption {
	majority := s.connectedMajority(w, runningMembers(w))
	if majority == nil {
		return exemption{noMajority, describeFaults(w)}
	}

	for _, a := range majority {
		for _, b := range majority {
			if !isTimely(w, a, b) {
				return exemption{kind: slowLinks}
			}
		}
	}

	for _, id := range without(runningMembers(w), majority) {
		if kind := s.disruptionBy(w, id, majority); kind != notExempt {
			return exemption{kind, raft.Name(id)}
		}
	}
	return exemption{}
}

// describeFaults returns clauses such as "; S1 has a wrong clock; S3 is isolated", for the members of the cluster.
func describeFaults(w *World) (text string) {
	members := lists.Filter(w.MemberIDs(), w.isMember)
	for _, id := range members {
		if w.host(id).hasClockFault {
			text += "; " + raft.Name(id) + " has a wrong clock"
		}
	}
	for _, o := range w.hindrancesWith(raft.State{}, members) {
		text += "; " + w.describeObstacle(o)
	}
	return text
}

// deadlineExemption returns a reason why the time of the action.Settle was too short for a verdict, if it was. The
// time limit must cover each of these:
//
//   - Twice the time allowed for transferring the missing data.
//   - minHeartbeats times the sum of the heartbeat interval and the longest delay of a message.
//   - operatorTimeout for each pending membership change.
//   - Two election timeouts per member, if RaftLimits lets the leader drop forwarded writes.
//   - Twice the replica.HashTimeout, if the members must find a corrupted store.
//   - minTimeouts election timeouts, if no leader lasted through the second half of the check. After split votes,
//     timing.MaxSplitVotes more are added.
func (s *settleCheck) deadlineExemption(w *World) exemption {
	if s.isCatchUpLate(w) && !s.isCatchUpOverdue(w) {
		return exemption{kind: newSnapshot}
	}

	l := &s.leadership
	settings := &w.config.Timing
	majority := s.connectedMajority(w, runningMembers(w))
	needed := max(2*s.maxTransferTime, minHeartbeats*(settings.Heartbeat+maxDelay(w, majority)))
	needed = max(needed, unit.Time(len(w.operator.changes))*operatorTimeout)
	if w.config.RaftLimits.MaxUncommittedBytes > 0 {
		// The leader may accept only one of the probes that the members forward together, each time they are repeated.
		needed = max(needed, 2*unit.Time(len(majority))*settings.Election.Max)
	}
	if interval := w.config.CorruptCheckTime; interval > 0 && w.safety.StoresMayDiffer() {
		// The members notice the difference only when they next compare their hashes.
		timeout := replica.HashTimeout(time.Duration(interval), time.Duration(settings.Election.Min))
		needed = max(needed, 2*unit.Time(timeout))
	}

	hadLeader := l.hasQuorum && !s.isInSecondHalf(l.start) && w.host(l.leader).transferTo == 0
	if !hadLeader {
		timeouts := minTimeouts
		if s.candidacies > 1 {
			spread := settings.Election.Max - settings.Election.Min
			if w.config.Benign { // every random choice has the same result
				spread = 0
			}
			timeouts += timing.MaxSplitVotes(len(majority), spread, maxDelay(w, majority))
		}
		if timeouts > timing.MaxTimeouts {
			return exemption{kind: equalTimeouts}
		}
		needed = max(needed, unit.Time(timeouts)*settings.Election.Max)
	}

	// The time before a relapse or the end of an overload was not available for this recovery.
	needed += s.action.Within - (w.now - max(s.start, s.relapse.at))
	if s.action.Within >= needed {
		return exemption{}
	}
	return exemption{shortDeadline, (needed/unit.Second + 1) * unit.Second}
}

// A cluster gets at least minHeartbeats heartbeats to settle, and minTimeouts election timeouts to elect a leader. If
// that may take more than timing.MaxTimeouts, it need not settle.
const minHeartbeats, minTimeouts = 10, 3

// maxDelay returns the longest delay of a message between any two members.
func maxDelay(w *World, members []raft.ID) (delay unit.Time) {
	for _, a := range members {
		for _, b := range members {
			delay = max(delay, pathOf(w, a, b).Delay())
		}
	}
	return delay
}

// disruptionBy says how member id, which runs outside of a connected majority, may keep it from settling. It returns
// notExempt if Raft must prevent that.
func (s *settleCheck) disruptionBy(w *World, id raft.ID, majority []raft.ID) exemptionKind {
	options := &w.config.Options
	l := &s.leadership
	reaches := func(other raft.ID) bool { return w.mayDeliver(id, other) }
	if !slices.ContainsFunc(majority, reaches) {
		return notExempt // the majority never hears from it, so it is as harmless as a crashed member
	}

	// Such a leader has no reliable connections to a quorum, but may get enough messages through to stay the leader.
	isFaultyLeader := id == l.leader && !l.hasQuorum && safety.IsQuorum(l.connected, l.config)
	switch {
	case isFaultyLeader:
		return faultyLeader
	case !w.isMember(id):
		if !options.Stickiness {
			return formerMember
		}
	case !options.PreVote || !options.CheckQuorum || !options.Stickiness:
		return disruptiveMember
	}
	return notExempt
}

// isMember reports whether id is in the committed configuration, or about to be added.
func (w *World) isMember(id raft.ID) bool {
	return w.safety.Config().IsMember(id) || w.operator.hasPendingAdd(id)
}

// runningMembers returns the members of the current cluster that are neither down nor paused.
func runningMembers(w *World) []raft.ID {
	return slices.DeleteFunc(w.MemberIDs(), func(id raft.ID) bool {
		h := w.host(id)
		return h.replica == nil || h.paused || w.isAbandoned(h)
	})
}

// peersInContact returns id, and the running members with which it can exchange at least some messages.
func peersInContact(w *World, id raft.ID) []raft.ID {
	return lists.Filter(runningMembers(w), func(other raft.ID) bool {
		return w.mayDeliver(id, other) && w.mayDeliver(other, id)
	})
}

// connectedMajority returns some of the candidates that are all connected to each other and can elect a leader, or nil
// if there are none.
func (s *settleCheck) connectedMajority(w *World, candidates []raft.ID) []raft.ID {
	if !safety.IsQuorum(candidates, w.safety.Config()) {
		return nil
	}

	for _, a := range candidates {
		peers := lists.Filter(candidates, func(b raft.ID) bool { return s.areConnected(w, a, b) })
		if len(peers) == len(candidates) {
			continue
		}

		// A connected majority consists either of a and its peers, or of members other than a.
		if found := s.connectedMajority(w, peers); found != nil {
			return found
		}
		return s.connectedMajority(w, without(candidates, []raft.ID{a}))
	}

	if !canElect(w, candidates) {
		return nil
	}
	return lists.Filter(candidates, w.isMember)
}

// areConnected reports whether no fault hinders members a and b, or the messages between them. They may be the same.
func (s *settleCheck) areConnected(w *World, a, b raft.ID) bool {
	return s.sendsReliably(w, a, b) && s.sendsReliably(w, b, a)
}

// sendsReliably is one direction of areConnected. A fault that only slows things down is harmless within the timeouts.
func (s *settleCheck) sendsReliably(w *World, from, to raft.ID) bool {
	h := w.host(from)
	link := w.network.Settings(from, to)
	normal := &w.config.Network
	isDown := h.fatalErr != nil || (h.replica == nil && !h.mustRun && s.wasDisturbed)
	if isDown || h.paused || h.hasClockFault || w.isAbandoned(h) {
		return false
	}

	isLossy := link.Drop > 0 || link.PacketLoss > 0 // a few lost packets in a row outlast any election timeout
	losesMessages := w.network.IsBlocked(from, to) || w.network.FlapPeriod(from, to) > 0 || isLossy
	isSlowed := h.slowDisk.Factor > 1 || link.Latency != normal.Latency || link.Bandwidth != normal.Bandwidth
	return (from == to || !losesMessages) && (!isSlowed || isTimely(w, from, to))
}

// isTimely reports whether the link from→to and the disks at its ends are fast enough for the timeouts.
func isTimely(w *World, from, to raft.ID) bool {
	t := &w.config.Timing
	return pathOf(w, from, to).IsTimely(t.Heartbeat, t.Election.Min, w.config.Options.CheckQuorum)
}

// pathOf returns the way of a message from one member to another, or to itself.
func pathOf(w *World, from, to raft.ID) timing.Path {
	a, b := w.host(from), w.host(to)
	factor := max(1, a.slowDisk.Factor, b.slowDisk.Factor)
	p := timing.Path{
		Sync:       min((w.config.Disk.Write.Max+w.config.Disk.Sync.Max)*unit.Time(factor), unit.MaxDuration),
		ClockRates: [2]int64{a.clock.Rate(), b.clock.Rate()},
	}
	if from != to {
		p.Link = w.network.Settings(from, to)
	}
	return p
}

// hasLostQuorum reports whether the running members can't elect a leader, even if they reach each other.
func (s *settleCheck) hasLostQuorum(w *World) bool {
	return !canElect(w, runningMembers(w)) && s.connectedMajority(w, runningMembers(w)) == nil
}

// canElect reports whether enough of the running members in group have all the data that they ever acknowledged.
// Otherwise they may have to stay without a leader: after a detected loss, Raft gives up availability for safety.
func canElect(w *World, group []raft.ID) bool {
	// Lost is zero unless the member knows that it is missing entries.
	intact := lists.Filter(group, func(id raft.ID) bool { return w.host(id).core().State().Lost == raft.Position{} })

	// Members can disagree on the configuration. Each one that is in use needs a quorum.
	for _, id := range group {
		if !safety.IsQuorum(intact, w.host(id).core().Members()) {
			return false
		}
	}
	return slices.Contains(intact, w.Leader()) ||
		slices.ContainsFunc(intact, func(id raft.ID) bool { return canWinElection(w, id, intact) })
}

// canWinElection reports whether member id can be elected by intactMembers, which are up and have lost no data. A
// majority of them is not always enough: during a membership change, only a learner may have the newest entries, and
// learners never campaign (etcd#10998). Removed members do campaign (thesis §4.2.2).
func canWinElection(w *World, id raft.ID, intactMembers []raft.ID) bool {
	n := w.host(id).replica.Node()
	votes := lists.Filter(intactMembers, func(other raft.ID) bool {
		return raft.UpToDate(n.Last(), w.host(other).replica.Node().Last())
	})
	return !slices.Contains(n.Members().Learners, id) && safety.IsQuorum(votes, n.Members())
}

// without returns the members of list that are not excluded.
func without(list, excluded []raft.ID) []raft.ID {
	return lists.Without(list, func(id raft.ID) bool { return slices.Contains(excluded, id) })
}
