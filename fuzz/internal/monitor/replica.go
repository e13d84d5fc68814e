package monitor

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// background is the account of the work that a replica does without a request.
type background struct {
	// backlog is set if committed entries were left for later steps.
	backlog bool
	// saving is set while a snapshot is written, and requested if another one is needed regardless of the interval.
	saving, requested bool
	// streams lists the watch streams that require a leader.
	streams []uint64
	// leaderless is set if the member has known no leader since leaderlessSince.
	leaderless      bool
	leaderlessSince time.Duration
	// nextHash is when the member next compares its store with the leader's. hashRead is that read, and hash the
	// member's own result.
	nextHash time.Duration
	hashRead raft.RequestID
	hash     string
	// hashDeadline is when the member stops waiting for hashRead, or 0 once it has the result.
	hashDeadline time.Duration
	// hashQueries, mismatches and alarms count what happened in this step.
	hashQueries, mismatches, alarms int
	// hashResponses lists the hashes that the member has sent as leader in this step.
	hashResponses []raft.QueryResponse
}

// expectReplicaWake requires that the replica asks to be woken no later than deadline.
func (m *monitor) expectReplicaWake(e *replica.Effects, deadline time.Duration, purpose string) {
	if e.Wake > max(deadline, m.now) {
		m.fail(timers, "will wake up too late for %s", purpose)
	}
}

// checkApplying checks that committed entries are applied without delay, within the budget of a step.
func (m *monitor) checkApplying(r *replica.Replica, e *replica.Effects) {
	backlog := r.Applied() < m.after.Commit
	switch {
	case len(e.Applied) > int(r.Machine().Budget()):
		m.fail(limits, "applies %d entries in one step", len(e.Applied))
	case backlog && !m.background.backlog && len(e.Applied) == 0:
		m.fail(requests, "applies none of the entries that were committed")
	case backlog || r.Machine().Busy():
		m.expectReplicaWake(e, m.now, "the work that is left")
	}
	m.background.backlog = backlog

	m.expectReplicaWake(e, m.out.Wake, "a timer of Raft")
	if m.clients.raftSteps == 0 {
		m.fail(timers, "has not let Raft run its timers")
	}
}

// checkLessor checks that only a leader keeps the deadlines of leases, and only once it has applied the grants and
// revocations of earlier terms.
func (m *monitor) checkLessor(r *replica.Replica) {
	isCurrent := m.after.Role == raft.Leader && r.Applied()+1 >= m.lead.firstIndex
	if r.Machine().Leases().Primary() && !isCurrent {
		m.fail(timers, "keeps the deadlines of leases, although it does not lead or has earlier entries to apply")
	}
}

// checkSnapshotting checks that a snapshot is saved exactly if one is due, and only one at a time.
func (m *monitor) checkSnapshotting(r *replica.Replica, in replica.Input, e *replica.Effects) {
	g := &m.background
	every := raft.Index(m.config.SnapshotEvery)
	switch in.(type) {
	case replica.SnapshotAborted:
		g.saving = false
	case replica.TakeSnapshot:
		g.requested = true
	}

	isAtInterval := every > 0 && r.Applied() >= m.after.Snapshot+every
	due := !g.saving && (g.requested || isAtInterval)
	m.expectAction(limits, "save a snapshot now", e.Save != nil, due)
	if e.Save != nil {
		g.saving = true
		g.requested = false
		m.expect(limits, "saves a snapshot at index %d, but has applied index %d", e.Save.Last.Index, r.Applied())
	}
}

// checkWatches checks that watches are refused by learners, and that those that require a leader are refused without
// one, and canceled after three election timeouts without one.
func (m *monitor) checkWatches(in replica.Input, e *replica.Effects) {
	g := &m.background
	reason := ""
	switch in := in.(type) {
	case replica.WatchCreate:
		switch {
		case m.clients.wasLearner:
			reason = kv.ErrNotSupportedForLearner.Error()
		case in.RequireLeader && m.clients.leader == 0:
			reason = kv.ErrNoLeader.Error()
		case in.RequireLeader && !slices.Contains(g.streams, in.Stream):
			g.streams = append(g.streams, in.Stream)
		}
	case replica.WatchClose:
		g.streams = slices.DeleteFunc(g.streams, func(id uint64) bool { return id == in.Stream })
	}

	if !g.leaderless {
		g.leaderlessSince = m.now
	}
	g.leaderless = m.after.Leader == 0
	deadline := g.leaderlessSince + 3*m.timeout
	isOverdue := g.leaderless && m.now >= deadline

	refusal := ""
	canceled := false
	for i := range e.WatchResponses {
		stream := e.WatchResponses[i].Stream
		x := &e.WatchResponses[i].Response
		switch k := slices.Index(g.streams, stream); {
		case x.Reason != kv.ErrNoLeader.Error() && x.Reason != kv.ErrNotSupportedForLearner.Error():
			// The response has nothing to do with leaders or learners.
		case x.Created && x.Canceled: // the creation is refused
			refusal = x.Reason
		case !x.Canceled || k < 0 || !isOverdue:
			m.fail(requests, "ends a watch for lack of a leader, but has no reason")
		default:
			g.streams = slices.Delete(g.streams, k, k+1)
			canceled = true
		}
	}
	m.expect(requests, "responds to a new watch with the error %q instead of %q", refusal, reason)

	if g.leaderless && len(g.streams) > 0 {
		m.expectReplicaWake(e, deadline, "ending watches without a leader")
		if isOverdue && !canceled {
			m.fail(timers, "keeps a watch that requires a leader")
		}
	}
}

// isHashQuery reports whether query asks for the hash of the leader's store. Other queries are encoded requests.
func isHashQuery(query string) bool { return query != "" && query[0] == 0 }

// checkCorruptionCheck checks that a follower compares its store with the leader's at the configured interval, and
// proposes an alarm exactly if they differ.
func (m *monitor) checkCorruptionCheck(r *replica.Replica, e *replica.Effects) {
	g := &m.background
	interval := m.config.CorruptCheckTime
	a := &m.after
	queries := 0
	if interval > 0 && m.now >= g.nextHash {
		g.nextHash = m.now + interval
		raised := slices.Contains(r.Machine().Alarms(), kv.MemberAlarm{Member: uint64(a.ID), Alarm: kv.Corrupt})
		switch {
		case m.now < g.hashDeadline: // the previous request is still pending
		case a.Leader != 0 && a.Leader != a.ID && !raised:
			queries = 1
			g.hash = hashAt(r, r.Store().Revision())
			g.hashDeadline = m.now + replica.HashTimeout(interval, m.timeout)
		default:
			g.hashRead = raft.RequestID{}
		}
	}
	if interval > 0 {
		m.expectReplicaWake(e, g.nextHash, "comparing its store")
	}

	for _, x := range g.hashResponses {
		// The query is a zero byte, followed by the follower's revision.
		revision, _ := binary.Uvarint([]byte(x.Read.Query[1:]))
		if kv.Revision(revision) > r.Store().Revision() {
			m.expectAction(requests, "contradict the hash of a follower that is ahead", x.Result != "", true)
		} else if x.Result != hashAt(r, kv.Revision(revision)) {
			m.fail(requests, "sends a wrong hash of its store")
		}
	}

	m.expect(timers, "requests the leader's hash %d times, but %d are due", g.hashQueries, queries)
	m.expect(requests, "raises %d alarms CORRUPT for %d hashes that differ from its own", g.alarms, g.mismatches)
	g.hashQueries = 0
	g.mismatches = 0
	g.alarms = 0
	g.hashResponses = nil
}

// hashAt returns the hash of the store as members exchange it, or "" if the revision can't be read.
func hashAt(r *replica.Replica, revision kv.Revision) string {
	hash, err := r.Store().HashAt(revision)
	if err != nil {
		return ""
	}
	return string(binary.BigEndian.AppendUint64(nil, hash))
}

// recordBackground notes what a step of the Raft node means for snapshots and for the comparison of stores.
func (m *monitor) recordBackground() {
	g := &m.background
	switch in := m.in.(type) {
	case raft.SnapshotTaken:
		g.saving = false
	case raft.Read:
		if isHashQuery(in.Query) {
			g.hashQueries++
			g.hashRead = in.Request
		}
	case raft.QueryResponse:
		if isHashQuery(in.Read.Query) {
			g.hashResponses = append(g.hashResponses, in)
		}
	case raft.Propose:
		if in.Data[0] != 0 { // it has a client's ticket
			break
		}
		entry, _ := replica.DecodeEntry(in.Data)
		if request, _ := entry.Request.(kv.AlarmRequest); request.Alarm == kv.Corrupt {
			g.alarms++
		}
	}

	for _, x := range m.out.Reads {
		// An empty result means that the leader could not read that revision.
		if x.Request != g.hashRead {
			continue
		}
		g.hashDeadline = 0
		if x.Result != "" && x.Result != g.hash {
			g.mismatches++
		}
	}
}
