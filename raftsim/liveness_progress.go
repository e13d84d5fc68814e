package raftsim

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/network"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// tenure is what the check of Liveness has observed under one leader, in one term and configuration.
type tenure struct {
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

// isReplicated reports whether all connected members have applied a write of this tenure.
func (t *tenure) isReplicated() bool { return t.written > 0 && t.reached >= t.written }

// excuseIfLate allows one more deposed leader for a message from the time of the faults. Its reply can bring a higher
// term, for example from a member that has been removed since, and keeps campaigning.
func (s *settleCheck) excuseIfLate(sent unit.Time) {
	if sent < s.start && s.deposed > 0 {
		s.deposed--
	}
}

// observeTenure starts a new tenure if the leader, its term or its configuration has changed.
func (w *World) observeTenure() {
	s := &w.settle
	current := tenure{leader: w.Leader(), start: w.now}
	if current.leader != 0 {
		current.term = w.host(current.leader).term
		current.config = w.host(current.leader).core().Members()
	}

	t := &s.tenure
	if current.term != t.term && t.written > 0 && t.hasQuorum && len(w.operator.changes) == 0 {
		s.deposed++
	}
	if current.term != t.term || !current.config.Equal(t.config) {
		*t = current
		for i := range w.hosts {
			w.hosts[i].probe = probe{earlierProbes: w.probesSent}
		}
	}

	t.connected = selectIDs(t.config.Members(), func(id raft.ID) bool { return w.areConnected(t.leader, id) })
	t.hasQuorum = t.leader != 0 && safety.IsQuorum(t.connected, t.config)
	if t.leader != 0 && !t.hasQuorum {
		t.connected = selectIDs(w.peersInContact(t.leader), t.config.IsMember)
	}
}

// observeProgress advances the rounds of catching up, and describes each thing that the cluster has yet to do.
func (w *World) observeProgress() (waiting []string) {
	s := &w.settle
	t := &w.settle.tenure
	if s.deposed > maxDeposed {
		waiting = append(waiting, fmt.Sprintf("%d working leaders were deposed in a row", s.deposed))
	}
	if t.leader == 0 {
		return append(waiting, "there is no leader")
	}

	if !slices.ContainsFunc(t.connected, w.lags) {
		w.startCatchUp()
	}
	w.allowForNewSnapshot()
	if !t.isReplicated() || w.isCatchUpLate() {
		for _, id := range t.connected {
			waiting = append(waiting, w.describeLag(id))
		}
	}

	waiting = append(waiting, w.describePendingChange(), w.describeProbe(t.leader))
	for _, id := range t.connected {
		if id != t.leader && t.isReplicated() {
			waiting = append(waiting, w.describeProbe(id))
		}
	}
	return slices.DeleteFunc(waiting, func(text string) bool { return text == "" })
}

// startCatchUp requires the connected members to catch up with the present end of the leader's log.
func (w *World) startCatchUp() {
	s := &w.settle
	t := &w.settle.tenure
	t.reached = t.target
	t.target = w.host(t.leader).core().Last().Index
	t.roundStart = w.now
	t.transferTime = 0
	t.extraTime = 0
	t.snapshotIndex = w.host(t.leader).core().Snapshot().Last.Index
	t.restartTime = w.now
	t.restartIndex = t.snapshotIndex
	for _, id := range t.connected {
		if id != t.leader && w.host(id).replica != nil && w.lags(id) {
			backlog := w.network.Backlog(w.now, t.leader, id) + w.network.Backlog(w.now, id, t.leader)
			t.transferTime = max(t.transferTime, backlog+w.timeToTransfer(t.leader, id))
		}
	}
	if t.reached > 0 && !s.isInSecondHalf(w.now) {
		s.maxTransferTime = 0 // the earlier transfers have left enough time
	}
	s.maxTransferTime = max(s.maxTransferTime, t.transferTime)

	if !slices.ContainsFunc(t.connected, w.lags) {
		t.reached = t.target
	}
}

// allowForNewSnapshot extends the round if the leader has a new snapshot, which a member may receive instead of a
// smaller one. Once the snapshots have advanced by more than RaftLimits.MaxKeepEntries, a correct leader may abandon
// its transfers, so the time already spent is added too.
func (w *World) allowForNewSnapshot() {
	t := &w.settle.tenure
	newest := w.host(t.leader).core().Snapshot().Last.Index
	if newest == t.snapshotIndex {
		return
	}

	t.snapshotIndex = newest
	if newest > t.restartIndex+raft.Index(w.raftLimits().MaxKeepEntries) {
		t.restartTime = w.now
		t.restartIndex = newest
	}
	for _, id := range t.connected {
		if w.lags(id) && w.needsSnapshot(id) {
			needed := t.restartTime - t.roundStart + w.timeToTransfer(t.leader, id)
			t.extraTime = max(t.extraTime, needed-t.transferTime)
		}
	}
}

// raftLimits returns a configuration with the limits that all members use.
func (w *World) raftLimits() raft.Config {
	limits := raft.DefaultConfig(1)
	w.config.RaftLimits.applyTo(&limits)
	return limits
}

// lags reports whether member id has yet to store and apply the target of the current round.
func (w *World) lags(id raft.ID) bool {
	r := w.Replica(id)
	target := w.settle.tenure.target
	return target > 0 && (r == nil || min(r.Applied(), r.Node().Durable()) < target)
}

// describeLag says how far member id has come in the current round, or returns "" if it has finished.
func (w *World) describeLag(id raft.ID) string {
	r := w.Replica(id)
	t := &w.settle.tenure
	switch {
	case !w.lags(id):
		return ""
	case r == nil:
		return raft.Name(id) + " is down"
	case id == t.leader && r.Node().Commit() < t.target:
		return fmt.Sprintf("the leader %s has committed %d of the %d entries that it had %v ago",
			raft.Name(id), r.Node().Commit(), t.target, wholeMillis(w.now-t.roundStart))
	}

	text := fmt.Sprintf("%s has stored %d and applied %d of the %d entries that the leader had %v ago",
		raft.Name(id), min(r.Node().Durable(), t.target), min(r.Applied(), t.target), t.target,
		wholeMillis(w.now-t.roundStart))
	if w.needsSnapshot(id) {
		text += fmt.Sprintf(", and needs a snapshot of %d bytes", w.host(t.leader).core().Snapshot().Size)
	}
	return text
}

// needsSnapshot reports whether member id is up, and the leader has compacted the first entry that it may lack.
func (w *World) needsSnapshot(id raft.ID) bool {
	r := w.Replica(id)
	t := &w.settle.tenure
	if r == nil {
		return false
	}

	matched := r.Node().Commit() // later entries may conflict with the leader's, unless one is of its term (§5.3)
	if last := r.Node().Last(); last.Term == t.term {
		matched = last.Index
	}
	return matched+1 < w.host(t.leader).core().First()
}

// A round of catching up may take catchUpTimeouts election timeouts, plus transferSlack times the time that the data
// needs if each message waits for the reply to the previous one.
const catchUpTimeouts, transferSlack = 10, 3

// isCatchUpLate reports whether the current round has taken too long, unless its extra time counts. Extra time only
// postpones the verdict: a cluster that is late has not settled.
func (w *World) isCatchUpLate() bool {
	t := &w.settle.tenure
	return t.hasQuorum && w.now > t.roundStart+w.catchUpLimit()-t.extraTime
}

// isCatchUpOverdue reports whether the current round has taken too long.
func (w *World) isCatchUpOverdue() bool {
	t := &w.settle.tenure
	return t.hasQuorum && w.now > t.roundStart+w.catchUpLimit()
}

func (w *World) catchUpLimit() unit.Time {
	return catchUpTimeouts*w.config.Timing.Election.Max + w.settle.tenure.transferTime + w.settle.tenure.extraTime
}

// maxProbeBytes is the most data that package raft sends while it searches for the end of a member's log.
const maxProbeBytes = 1 << 10

// timeToTransfer returns how long a leader may take to send member id the data it lacks, over empty links. That is
// transferSlack times an estimate: the size of the data divided by the bandwidth, plus one round trip for each batch of
// entries or chunk of a snapshot.
func (w *World) timeToTransfer(leader, id raft.ID) unit.Time {
	c := &w.config
	n := w.host(leader).core()
	applied := w.Replica(id).Applied()
	var entries, logBytes int
	for i := max(applied+1, n.First()); i <= n.Last().Index; i++ {
		e, _ := n.Entry(i)
		entries++
		logBytes += e.WireSize()
	}

	// If the leader compacts its log meanwhile, the member needs the next snapshot too.
	var snapshotBytes int
	if s := n.Snapshot(); applied < s.Last.Index {
		snapshotBytes = int(s.Size)
	}
	if s := n.Snapshot(); c.Snapshots.Every > 0 && n.Last().Index+1 >= s.Last.Index+raft.Index(c.Snapshots.Every) {
		snapshotBytes += int(s.Size) + logBytes
	}

	limits := w.raftLimits()
	batches := min(entries, entries/c.Batch+logBytes/min(limits.MaxInflightBytes, limits.MaxMessageBytes))
	if w.network.Settings(leader, id).Reorder > 0 {
		// Each batch may be overtaken, and the leader then repeats all that follow it. The limit prevents an overflow.
		logBytes = int(min(int64(logBytes)*int64(1+batches), 1<<29))
	}
	messages := batches + snapshotBytes/c.Snapshots.Chunk
	header := raft.WireSize(&raft.AppendEntries{})
	bytes := logBytes + snapshotBytes + messages*header
	if !c.Options.FastBacktrack { // the leader finds the end of the member's log one entry at a time
		messages += entries
		bytes += entries * min(logBytes+header, maxProbeBytes)
	}

	transmission := network.TransmissionTime(w.network.Settings(leader, id), int64(bytes))
	replies := network.TransmissionTime(w.network.Settings(id, leader), int64(messages*header))
	roundTrips := unit.Time(messages) * (w.messageDelay(leader, id) + w.messageDelay(id, leader))
	return transferSlack * (transmission + replies + roundTrips)
}

// describePendingChange describes a membership change that the cluster has yet to complete, or returns "".
func (w *World) describePendingChange() string {
	t := &w.settle.tenure
	hasFault := func(id raft.ID) bool {
		return w.isMember(id) && w.host(id).fatalErr == nil && !w.areConnected(t.leader, id)
	}

	switch {
	// A removed leader must step down, but only after it has committed an entry of its own term.
	case !w.safety.Config().IsVoter(t.leader) && w.safety.CommitTerm() >= t.term:
		return raft.Name(t.leader) + " still leads but is no longer a voter"
	case slices.ContainsFunc(w.MemberIDs(), hasFault): // a change may have to wait for that member
	case len(w.operator.changes) > 0:
		return fmt.Sprintf("the change `%v` waits %s", w.operator.changes[0], w.describeObstacles(w.changeObstacles()))
	case w.safety.IsReconfiguring():
		return "the configuration is still changing"
	}
	return ""
}
