package raftsim

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/network"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// livenessExemption describes a condition of Liveness that does not hold now, or returns "" if all do.
func (w *World) livenessExemption() string {
	majority := w.connectedMajority(w.runningMembers())
	if majority == nil {
		return "no majority with working disks and clocks is connected by reliable and timely links" +
			w.describeFaults()
	}

	for _, a := range majority {
		for _, b := range majority {
			if !w.isTimely(a, b) {
				return "the network or the disks are too slow for the timeouts (§5.6)"
			}
		}
	}

	for _, id := range without(w.runningMembers(), majority) {
		if text := w.describeDisruptor(id, majority); text != "" {
			return text
		}
	}
	return ""
}

// describeFaults returns clauses such as "; S1 has a wrong clock; S3 is isolated", for the members of the cluster.
func (w *World) describeFaults() (text string) {
	members := selectIDs(w.MemberIDs(), w.isMember)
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

// deadlineExemption returns a reason why the time of the action.Settle was too short for a verdict, or "". The time
// limit must cover each of these:
//
//   - Twice the time allowed for transferring the missing data.
//   - minHeartbeats times the sum of the heartbeat interval and the longest messageDelay.
//   - operatorTimeout for each pending membership change.
//   - Two election timeouts per member, if RaftLimits lets the leader drop forwarded writes.
//   - Twice the replica.HashTimeout, if the members must find a corrupted store.
//   - minTimeouts election timeouts, if no leader lasted through the second half of the check. After split votes,
//     maxSplitVotes more are added.
func (w *World) deadlineExemption() string {
	if w.isCatchUpLate() && !w.isCatchUpOverdue() {
		return "later writes have changed the snapshot that a member needs; end them earlier, or use a longer settle"
	}

	s := &w.settle
	t := &w.settle.tenure
	timing := &w.config.Timing
	majority := w.connectedMajority(w.runningMembers())
	needed := max(2*s.maxTransferTime, minHeartbeats*(timing.Heartbeat+w.maxDelay(majority)))
	needed = max(needed, unit.Time(len(w.operator.changes))*operatorTimeout)
	if w.config.RaftLimits.MaxUncommittedBytes > 0 {
		// The leader may accept only one of the probes that the members forward together, each time they are repeated.
		needed = max(needed, 2*unit.Time(len(majority))*timing.Election.Max)
	}
	if interval := w.config.CorruptCheckTime; interval > 0 && w.safety.StoresMayDiffer() {
		// The members notice the difference only when they next compare their hashes.
		timeout := replica.HashTimeout(time.Duration(interval), time.Duration(timing.Election.Min))
		needed = max(needed, 2*unit.Time(timeout))
	}

	hadLeader := t.hasQuorum && !s.isInSecondHalf(t.start) && w.host(t.leader).transferTo == 0
	if !hadLeader {
		timeouts := minTimeouts
		if s.candidacies > 1 {
			timeouts += w.maxSplitVotes(majority)
		}
		if timeouts > maxTimeouts {
			return "the election timeouts vary too little to end split votes (§5.2)"
		}
		needed = max(needed, unit.Time(timeouts)*timing.Election.Max)
	}

	// The time before a relapse or the end of an overload was not available for this recovery.
	needed += s.action.Within - (w.now - max(s.start, s.relapsedAt))
	if s.action.Within >= needed {
		return ""
	}
	return fmt.Sprintf("a correct cluster may need more time; use at least settle %v",
		(needed/unit.Second+1)*unit.Second)
}

// A cluster gets at least minHeartbeats heartbeats to settle, and minTimeouts election timeouts to elect a leader. If
// that may take more than maxTimeouts, it need not settle.
const minHeartbeats, minTimeouts, maxTimeouts = 10, 3, 1000

// maxDelay returns the longest messageDelay between any two members.
func (w *World) maxDelay(members []raft.ID) (delay unit.Time) {
	for _, a := range members {
		for _, b := range members {
			delay = max(delay, w.messageDelay(a, b))
		}
	}
	return delay
}

// maxSplitVotes returns how many split votes in a row are less likely than one in a million, up to maxTimeouts. It
// assumes the worst: that votes split whenever a second member times out before it hears from the first (thesis §9.2).
func (w *World) maxSplitVotes(members []raft.ID) (n int) {
	const certain = 1 << 30
	spread := w.config.Timing.Election.Max - w.config.Timing.Election.Min
	if w.config.Benign || spread < unit.Microsecond {
		return maxTimeouts
	}

	wins := int64(certain)
	delay := w.maxDelay(members)
	for range members {
		wins = wins * int64(max(0, spread-delay)/unit.Microsecond) / int64(spread/unit.Microsecond)
	}
	for allSplit := int64(certain); allSplit > certain/1_000_000 && n < maxTimeouts; n++ {
		allSplit = allSplit * (certain - wins) / certain
	}
	return n
}

// describeDisruptor says how member id, which runs outside of a connected majority, may keep it from settling. It
// returns "" if Raft must prevent that.
func (w *World) describeDisruptor(id raft.ID, majority []raft.ID) string {
	options := &w.config.Options
	tenure := &w.settle.tenure
	name := raft.Name(id)
	reaches := func(other raft.ID) bool { return w.mayDeliver(id, other) }
	if !slices.ContainsFunc(majority, reaches) {
		return "" // the majority never hears from it, so it is as harmless as a crashed member
	}

	// Such a leader has no reliable connections to a quorum, but may get enough messages through to stay the leader.
	isFaultyLeader := id == tenure.leader && !tenure.hasQuorum && safety.IsQuorum(tenure.connected, tenure.config)
	switch {
	case isFaultyLeader:
		return name + " leads despite its faults, and Raft does not replace a leader for being slow"
	case !w.isMember(id):
		if !options.Stickiness {
			return name + " is no longer a member but still runs, so it can force elections without stickiness (§6)"
		}
	case !options.PreVote || !options.CheckQuorum || !options.Stickiness:
		return name + " has faults but reaches the majority, so recovery needs pre-vote, check-quorum, and stickiness"
	}
	return ""
}

// isMember reports whether id is in the committed configuration, or about to be added.
func (w *World) isMember(id raft.ID) bool {
	return w.safety.Config().IsMember(id) || w.operator.hasPendingAdd(id)
}

// runningMembers returns the members of the current cluster that are neither down nor paused.
func (w *World) runningMembers() []raft.ID {
	return slices.DeleteFunc(w.MemberIDs(), func(id raft.ID) bool {
		h := w.host(id)
		return h.replica == nil || h.paused || w.isAbandoned(h)
	})
}

// peersInContact returns id, and the running members with which it can exchange at least some messages.
func (w *World) peersInContact(id raft.ID) []raft.ID {
	return selectIDs(w.runningMembers(), func(other raft.ID) bool {
		return w.mayDeliver(id, other) && w.mayDeliver(other, id)
	})
}

// mayDeliver reports whether the link from→to delivers any messages, now or after its next flap.
func (w *World) mayDeliver(from, to raft.ID) bool {
	isOpen := !w.network.IsBlocked(from, to) || w.network.FlapPeriod(from, to) > 0
	return from == to || (isOpen && w.network.Settings(from, to).Drop < unit.Always)
}

// connectedMajority returns some of the candidates that are all connected to each other and can elect a leader, or nil
// if there are none.
func (w *World) connectedMajority(candidates []raft.ID) []raft.ID {
	if !safety.IsQuorum(candidates, w.safety.Config()) {
		return nil
	}

	for _, a := range candidates {
		peers := selectIDs(candidates, func(b raft.ID) bool { return w.areConnected(a, b) })
		if len(peers) == len(candidates) {
			continue
		}

		// A connected majority consists either of a and its peers, or of members other than a.
		if found := w.connectedMajority(peers); found != nil {
			return found
		}
		return w.connectedMajority(without(candidates, []raft.ID{a}))
	}

	if !w.canElect(candidates) {
		return nil
	}
	return selectIDs(candidates, w.isMember)
}

// areConnected reports whether no fault hinders members a and b, or the messages between them. They may be the same.
func (w *World) areConnected(a, b raft.ID) bool {
	return w.sendsReliably(a, b) && w.sendsReliably(b, a)
}

// sendsReliably is one direction of areConnected. A fault that only slows things down is harmless within the timeouts.
func (w *World) sendsReliably(from, to raft.ID) bool {
	h := w.host(from)
	link := w.network.Settings(from, to)
	normal := &w.config.Network
	isDown := h.fatalErr != nil || (h.replica == nil && !h.mustRun && w.settle.wasDisturbed)
	if isDown || h.paused || h.hasClockFault || w.isAbandoned(h) {
		return false
	}

	isLossy := link.Drop > 0 || link.PacketLoss > 0 // a few lost packets in a row outlast any election timeout
	losesMessages := w.network.IsBlocked(from, to) || w.network.FlapPeriod(from, to) > 0 || isLossy
	isSlowed := h.slowDisk.Factor > 1 || link.Latency != normal.Latency || link.Bandwidth != normal.Bandwidth
	return (from == to || !losesMessages) && (!isSlowed || w.isTimely(from, to))
}

// heartbeatBytes is what a link must transmit in a heartbeat interval. A ping has 64 bytes, and gets half of the
// bandwidth if data is waiting. That must leave as much for the other control messages.
const heartbeatBytes = 4 * 64

// maxHarmlessRate is the largest error of a clock's rate, in parts per million, that is no fault for Liveness. It is
// ten times that of a real clock. isTimely allows for it, and the deadlines of the check have far more slack. That
// would not be true of Clocks.Drift, which may be 90%.
const maxHarmlessRate = 1000

// isTimely reports whether the link from→to and the disks at its ends meet the timing requirement of §5.6.
//
// The paper only asks for broadcastTime ≪ electionTimeout. Here, a message takes up to messageDelay, plus the time
// to transmit heartbeatBytes. The size of the entries does not matter, because pings and votes overtake them. Three
// waits must then fit into the shortest election timeout:
//
//   - A follower waits for the next heartbeat. At worst, one arrives at once, and the next, which is sent an interval
//     later, is as slow as possible: interval + delay + transmission.
//   - A candidate waits for a vote, which takes a request and a response: 2*delay + transmission.
//   - With CheckQuorum, a leader waits for the reply to its next heartbeat: interval + 2*delay + transmission, less
//     the shortest time that the previous exchange can have taken.
//
// The link must also transmit each heartbeat within one interval, or heartbeats would queue up.
//
// For example, with heartbeats every 50 ms, a timeout of 150 ms and unlimited bandwidth, the first allows a delay of
// 100 ms, and the second only one of 75 ms.
func (w *World) isTimely(from, to raft.ID) bool {
	timing := &w.config.Timing
	link := w.network.Settings(from, to)
	delay := w.messageDelay(from, to)

	// A fast clock shortens the election timeout, and a slow one delays the heartbeats.
	rateError := func(id raft.ID) unit.Time {
		rate := w.host(id).clock.Rate()
		return unit.Time(min(max(rate, -rate), maxHarmlessRate))
	}
	timeout := timing.Election.Min - timing.Election.Min*(rateError(from)+rateError(to))/1_000_000
	if from == to {
		return 2*delay <= timeout // there is no link, so only the disk counts
	}

	transmission := network.TransmissionTime(link, heartbeatBytes)
	heartbeatGap := timing.Heartbeat + delay + transmission
	roundTrip := 2*delay + transmission
	replyGap := timing.Heartbeat + roundTrip - 2*link.Latency.Min
	keepsQuorum := !w.config.Options.CheckQuorum || replyGap <= timeout
	linkKeepsUp := transmission <= timing.Heartbeat
	return linkKeepsUp && max(heartbeatGap, roundTrip) <= timeout && keepsQuorum
}

// messageDelay returns the longest latency of the link from→to, plus the longest sync at either end.
func (w *World) messageDelay(from, to raft.ID) unit.Time {
	factor := max(1, w.host(from).slowDisk.Factor, w.host(to).slowDisk.Factor)
	sync := min((w.config.Disk.Write.Max+w.config.Disk.Sync.Max)*unit.Time(factor), unit.MaxDuration)
	if from == to {
		return sync
	}
	return sync + w.network.Settings(from, to).Latency.Max
}

// hasLostQuorum reports whether the running members can't elect a leader, even if they reach each other.
func (w *World) hasLostQuorum() bool {
	return !w.canElect(w.runningMembers()) && w.connectedMajority(w.runningMembers()) == nil
}

// canElect reports whether enough of the running members in group have all the data that they ever acknowledged.
// Otherwise they may have to stay without a leader: after a detected loss, Raft gives up availability for safety.
func (w *World) canElect(group []raft.ID) bool {
	// Lost is zero unless the member knows that it is missing entries.
	intact := selectIDs(group, func(id raft.ID) bool { return w.host(id).core().State().Lost == raft.Position{} })

	// Members can disagree on the configuration. Each one that is in use needs a quorum.
	for _, id := range group {
		if !safety.IsQuorum(intact, w.host(id).core().Members()) {
			return false
		}
	}
	return slices.Contains(intact, w.Leader()) ||
		slices.ContainsFunc(intact, func(id raft.ID) bool { return w.canWinElection(id, intact) })
}

// canWinElection reports whether member id can be elected by intactMembers, which are up and have lost no data. A
// majority of them is not always enough: during a membership change, only a learner may have the newest entries, and
// learners never campaign (etcd#10998). Removed members do campaign (thesis §4.2.2).
func (w *World) canWinElection(id raft.ID, intactMembers []raft.ID) bool {
	n := w.host(id).replica.Node()
	var votes []raft.ID
	for _, other := range intactMembers {
		if raft.UpToDate(n.Last(), w.host(other).replica.Node().Last()) {
			votes = append(votes, other)
		}
	}
	return !slices.Contains(n.Members().Learners, id) && safety.IsQuorum(votes, n.Members())
}

// without returns the members of list that are not excluded.
func without(list, excluded []raft.ID) []raft.ID {
	return selectIDs(list, func(id raft.ID) bool { return !slices.Contains(excluded, id) })
}
