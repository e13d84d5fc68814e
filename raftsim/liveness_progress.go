package raftsim

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/internal/timing"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// leadership is what the check of Liveness has observed under one leader, in one term and configuration.
type leadership struct {
	// leader is 0 if there is none.
	leader raft.ID
	term   raft.Term
	config raft.Configuration
	start  unit.Time
	// connected lists the leader and the members that are connected to it, and hasQuorum is set if they are a quorum.
	// Otherwise nothing is required of this leader, and connected lists all members that it is in contact with.
	connected []raft.ID
	hasQuorum bool
	// written is the index of the first probe that was committed, or 0.
	written raft.Index

	// The connected members catch up in rounds, because the log may keep growing. All have applied the index reached.
	// The current round began at roundStart, when the leader's log ended at target.
	reached, target raft.Index
	roundStart      unit.Time
	// transferTime is the time that the round allows for transferring the data that the leader had at its start.
	transferTime unit.Time
	// extraTime is the time that it adds for the leader's later snapshots, up to the one at snapshotIndex.
	extraTime     unit.Time
	snapshotIndex raft.Index
	// restartTime is when the leader could last have abandoned a transfer, for the snapshot at restartIndex.
	restartTime  unit.Time
	restartIndex raft.Index
}

// isReplicated reports whether all connected members have applied a write of this leadership.
func (l *leadership) isReplicated() bool { return l.written > 0 && l.reached >= l.written }

// allowForLateMessage allows one more deposed leader for a message from the time of the faults. Its reply can bring a
// higher term, for example from a member that has been removed since, and keeps campaigning.
func (s *settleCheck) allowForLateMessage(sent unit.Time) {
	if sent < s.start && s.deposed > 0 {
		s.deposed--
	}
}

// observeLeadership starts a new leadership if the leader, its term or its configuration has changed.
func (s *settleCheck) observeLeadership(w *World) {
	current := leadership{leader: w.Leader(), start: w.now}
	if current.leader != 0 {
		current.term = w.host(current.leader).term
		current.config = w.host(current.leader).core().Members()
	}

	l := &s.leadership
	if current.term != l.term && l.written > 0 && l.hasQuorum && len(w.operator.changes) == 0 {
		s.deposed++
	}
	if current.term != l.term || !current.config.Equal(l.config) {
		*l = current
		for i := range w.hosts {
			w.hosts[i].probe = probe{earlierProbes: w.probesSent}
		}
	}

	l.connected = lists.Filter(l.config.Members(), func(id raft.ID) bool { return s.areConnected(w, l.leader, id) })
	l.hasQuorum = l.leader != 0 && safety.IsQuorum(l.connected, l.config)
	if l.leader != 0 && !l.hasQuorum {
		l.connected = lists.Filter(peersInContact(w, l.leader), l.config.IsMember)
	}
}

// observeProgress advances the rounds of catching up, and describes each thing that the cluster has yet to do.
func (s *settleCheck) observeProgress(w *World) (waiting []string) {
	l := &s.leadership
	if s.deposed > maxDeposed {
		waiting = append(waiting, fmt.Sprintf("%d working leaders were deposed in a row", s.deposed))
	}
	if l.leader == 0 {
		return append(waiting, "there is no leader")
	}

	if !s.anyLags(w) {
		s.startCatchUp(w)
	}
	s.allowForNewSnapshot(w)
	if !l.isReplicated() || s.isCatchUpLate(w) {
		for _, id := range l.connected {
			waiting = append(waiting, s.describeLag(w, id))
		}
	}

	waiting = append(waiting, s.describePendingChange(w), describeProbe(w, l.leader))
	for _, id := range l.connected {
		if id != l.leader && l.isReplicated() {
			waiting = append(waiting, describeProbe(w, id))
		}
	}
	return slices.DeleteFunc(waiting, func(text string) bool { return text == "" })
}

// startCatchUp requires the connected members to catch up with the present end of the leader's log.
func (s *settleCheck) startCatchUp(w *World) {
	l := &s.leadership
	l.reached = l.target
	l.target = w.host(l.leader).core().Last().Index
	l.roundStart = w.now
	l.transferTime = 0
	l.extraTime = 0
	l.snapshotIndex = w.host(l.leader).core().Snapshot().Last.Index
	l.restartTime = w.now
	l.restartIndex = l.snapshotIndex
	for _, id := range l.connected {
		if id != l.leader && w.host(id).replica != nil && s.lags(w, id) {
			backlog := w.network.Backlog(w.now, l.leader, id) + w.network.Backlog(w.now, id, l.leader)
			l.transferTime = max(l.transferTime, backlog+timeToTransfer(w, l.leader, id))
		}
	}
	if l.reached > 0 && !s.isInSecondHalf(w.now) {
		s.maxTransferTime = 0 // the earlier transfers have left enough time
	}
	s.maxTransferTime = max(s.maxTransferTime, l.transferTime)

	if !s.anyLags(w) {
		l.reached = l.target
	}
}

// allowForNewSnapshot extends the round if the leader has a new snapshot, which a member may receive instead of a
// smaller one. Once the snapshots have advanced by more than RaftLimits.MaxKeepEntries, a correct leader may abandon
// its transfers, so the time already spent is added too.
func (s *settleCheck) allowForNewSnapshot(w *World) {
	l := &s.leadership
	newest := w.host(l.leader).core().Snapshot().Last.Index
	if newest == l.snapshotIndex {
		return
	}

	l.snapshotIndex = newest
	if newest > l.restartIndex+raft.Index(raftLimits(w).MaxKeepEntries) {
		l.restartTime = w.now
		l.restartIndex = newest
	}
	for _, id := range l.connected {
		if s.lags(w, id) && s.needsSnapshot(w, id) {
			needed := l.restartTime - l.roundStart + timeToTransfer(w, l.leader, id)
			l.extraTime = max(l.extraTime, needed-l.transferTime)
		}
	}
}

// raftLimits returns a configuration with the limits that all members use.
func raftLimits(w *World) raft.Config {
	limits := raft.DefaultConfig(1)
	w.config.RaftLimits.applyTo(&limits)
	return limits
}

// lags reports whether member id has yet to store and apply the target of the current round.
func (s *settleCheck) lags(w *World, id raft.ID) bool {
	r := w.Replica(id)
	target := s.leadership.target
	return target > 0 && (r == nil || min(r.Applied(), r.Node().Durable()) < target)
}

func (s *settleCheck) anyLags(w *World) bool {
	return slices.ContainsFunc(s.leadership.connected, func(id raft.ID) bool { return s.lags(w, id) })
}

// describeLag says how far member id has come in the current round, or returns "" if it has finished.
func (s *settleCheck) describeLag(w *World, id raft.ID) string {
	r := w.Replica(id)
	l := &s.leadership
	switch {
	case !s.lags(w, id):
		return ""
	case r == nil:
		return raft.Name(id) + " is down"
	case id == l.leader && r.Node().Commit() < l.target:
		return fmt.Sprintf("the leader %s has committed %d of the %d entries that it had %v ago",
			raft.Name(id), r.Node().Commit(), l.target, timing.WholeMillis(w.now-l.roundStart))
	}

	text := fmt.Sprintf("%s has stored %d and applied %d of the %d entries that the leader had %v ago",
		raft.Name(id), min(r.Node().Durable(), l.target), min(r.Applied(), l.target), l.target,
		timing.WholeMillis(w.now-l.roundStart))
	if s.needsSnapshot(w, id) {
		text += fmt.Sprintf(", and needs a snapshot of %d bytes", w.host(l.leader).core().Snapshot().Size)
	}
	return text
}

// needsSnapshot reports whether member id is up, and the leader has compacted the first entry that it may lack.
func (s *settleCheck) needsSnapshot(w *World, id raft.ID) bool {
	r := w.Replica(id)
	l := &s.leadership
	if r == nil {
		return false
	}

	matched := r.Node().Commit() // later entries may conflict with the leader's, unless one is of its term (§5.3)
	if last := r.Node().Last(); last.Term == l.term {
		matched = last.Index
	}
	return matched+1 < w.host(l.leader).core().First()
}

// A round of catching up may take catchUpTimeouts election timeouts, plus the time to transfer the data.
const catchUpTimeouts = 10

// isCatchUpLate reports whether the current round has taken too long, unless its extra time counts. Extra time only
// postpones the verdict: a cluster that is late has not settled.
func (s *settleCheck) isCatchUpLate(w *World) bool {
	l := &s.leadership
	return l.hasQuorum && w.now > l.roundStart+s.catchUpLimit(w)-l.extraTime
}

// isCatchUpOverdue reports whether the current round has taken too long.
func (s *settleCheck) isCatchUpOverdue(w *World) bool {
	l := &s.leadership
	return l.hasQuorum && w.now > l.roundStart+s.catchUpLimit(w)
}

func (s *settleCheck) catchUpLimit(w *World) unit.Time {
	return catchUpTimeouts*w.config.Timing.Election.Max + s.leadership.transferTime + s.leadership.extraTime
}

// timeToTransfer returns how long a leader may take to send member id the data it lacks, over empty links.
func timeToTransfer(w *World, leader, id raft.ID) unit.Time {
	c := &w.config
	limits := raftLimits(w)
	t := timing.Transfer{
		BatchEntries: c.Batch, BatchBytes: min(limits.MaxInflightBytes, limits.MaxMessageBytes),
		ChunkBytes: c.Snapshots.Chunk, FastBacktrack: c.Options.FastBacktrack,
	}

	n := w.host(leader).core()
	applied := w.Replica(id).Applied()
	for i := max(applied+1, n.First()); i <= n.Last().Index; i++ {
		e, _ := n.Entry(i)
		t.Entries++
		t.LogBytes += e.WireSize()
	}

	snapshot := n.Snapshot()
	if applied < snapshot.Last.Index {
		t.SnapshotBytes = int(snapshot.Size)
	}
	// If the leader compacts its log meanwhile, the member needs the next snapshot too.
	if c.Snapshots.Every > 0 && n.Last().Index+1 >= snapshot.Last.Index+raft.Index(c.Snapshots.Every) {
		t.SnapshotBytes += int(snapshot.Size) + t.LogBytes
	}
	return t.Limit(pathOf(w, leader, id), pathOf(w, id, leader))
}

// describePendingChange describes a membership change that the cluster has yet to complete, or returns "".
func (s *settleCheck) describePendingChange(w *World) string {
	l := &s.leadership
	hasFault := func(id raft.ID) bool {
		return w.isMember(id) && w.host(id).fatalErr == nil && !s.areConnected(w, l.leader, id)
	}

	switch {
	// A removed leader must step down, but only after it has committed an entry of its own term.
	case !w.safety.Config().IsVoter(l.leader) && w.safety.CommitTerm() >= l.term:
		return raft.Name(l.leader) + " still leads but is no longer a voter"
	case slices.ContainsFunc(w.MemberIDs(), hasFault): // a change may have to wait for that member
	case len(w.operator.changes) > 0:
		return fmt.Sprintf("the change `%v` waits %s", w.operator.changes[0], w.describeObstacles(w.changeObstacles()))
	case w.safety.IsReconfiguring():
		return "the configuration is still changing"
	}
	return ""
}
