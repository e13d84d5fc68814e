package monitor

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// leader is the account of one term as leader.
type leader struct {
	followers []follower
	// firstIndex is the first index of this term.
	firstIndex raft.Index
	// nextReview is when the leader next looks at its quorum, once per election timeout.
	nextReview time.Duration
	// reviewed holds the end of the log at the last two reviews, the older one first.
	reviewed [2]raft.Index
	// transferDeadline is the end of the running transfer.
	transferDeadline time.Duration
	// leaseEnded is set once a TimeoutNow was sent.
	leaseEnded bool
	// round is the newest round of heartbeats, and previousRound what it was before this step.
	round, previousRound uint64
	reads                []queuedRead
	// proposals holds the forwarded proposals that arrived, and forwarders the newest incarnation of their senders.
	proposals  map[raft.RequestID]bool
	forwarders map[raft.ID]raft.Incarnation
}

// follower returns the account of member id, or nil if it is not a follower.
func (l *leader) follower(id raft.ID) *follower {
	for i := range l.followers {
		if l.followers[i].id == id {
			return &l.followers[i]
		}
	}
	return nil
}

// checkLeader checks a step of a member that leads before or after it.
func (m *monitor) checkLeader() {
	l := &m.lead
	b := &m.before
	a := &m.after
	if b.Role != raft.Leader && a.Role != raft.Leader {
		return
	}
	if b.Role != raft.Leader {
		m.incoming = incoming{}
		last := b.Last.Index
		*l = leader{
			firstIndex: last + 1, nextReview: m.now + m.timeout, reviewed: [2]raft.Index{last, last},
			proposals: map[raft.RequestID]bool{}, forwarders: map[raft.ID]raft.Incarnation{},
		}
		m.expectAction(messages, "begin its term with a no-op entry", a.Last.Term == a.Term, m.options.NoOp)
	}

	accepted := m.recordReply()
	if b.Role != raft.Leader || a.MembersAt != b.MembersAt {
		m.updateFollowers()
	}
	var replied *follower
	if accepted {
		replied = l.follower(m.from)
	}

	// A review is the leader's check of its quorum, once per election timeout.
	review := m.now >= l.nextReview
	m.checkStepDown(review)
	if a.Role != raft.Leader {
		m.checkAbortedReads()
		*l = leader{}
		return
	}

	m.checkPromotion()
	if review {
		l.nextReview = m.now + m.timeout
		l.reviewed = [2]raft.Index{l.reviewed[1], b.Last.Index}
	}
	m.expectWake(l.nextReview, "checking its quorum")

	beat := m.checkHeartbeat()
	for i := range a.Followers {
		m.checkReplication(&a.Followers[i], replied, beat)
	}
	m.checkCommit(replied)
	m.checkReads(replied, review)
	m.checkTransfer(replied)
}

// updateFollowers makes the list of followers match the configuration.
func (m *monitor) updateFollowers() {
	l := &m.lead
	a := &m.after
	l.followers = slices.DeleteFunc(l.followers, func(f follower) bool { return !a.Members.IsMember(f.id) })
	for _, id := range a.Members.Members() {
		if id != a.ID && l.follower(id) == nil {
			l.followers = append(l.followers, follower{id: id, lastReply: m.now, lastSent: m.now})
		}
	}
	if a.Role == raft.Leader {
		m.expect(messages, "tracks %d followers, but its configuration has %d", len(a.Followers), len(l.followers))
	}
}

// hasQuorum reports whether the leader and the followers that satisfy a condition are a quorum.
func (m *monitor) hasQuorum(condition func(*follower) bool) bool {
	return isQuorum(&m.after.Members, func(id raft.ID) bool { return id == m.ID() || condition(m.lead.follower(id)) })
}

// isResponsive reports whether f has replied within an election timeout.
func (m *monitor) isResponsive(f *follower) bool { return m.now < f.lastReply+m.timeout }

// checkStepDown checks that a leader steps down exactly if it sees a higher term, is removed, or finds in a review that
// it has lost its quorum.
func (m *monitor) checkStepDown(review bool) {
	b, a := &m.before, &m.after
	// A removed leader stays until both its removal and an entry of its own term are committed.
	removed := !a.Members.IsVoter(a.ID) && a.MembersAt <= a.Commit && a.Commit >= m.lead.firstIndex
	isolated := review && m.options.CheckQuorum && !m.hasQuorum(m.isResponsive)
	m.expectAction(timers, "step down now", a.Role != raft.Leader, a.Term > b.Term || removed || isolated)
}

// checkHeartbeat checks that heartbeats are sent on time, and earlier only for reads. It reports whether the step sends
// them.
func (m *monitor) checkHeartbeat() bool {
	l := &m.lead
	b := &m.before
	a := &m.after
	beat := b.Role != raft.Leader || m.now >= b.TimerUntil
	want := b.TimerUntil
	if beat {
		want = m.now + m.config.Raft.HeartbeatInterval
	}

	l.previousRound, l.round = l.round, a.Round
	if l.round != l.previousRound {
		_, arrives := m.arrivingRead()
		if len(l.reads) == 0 && !arrives {
			m.fail(messages, "starts round %d of heartbeats, which no read needs", l.round)
		}
		return true // it may stand in for the next heartbeat; checkReplication notices if that comes too late
	}

	m.expect(timers, "schedules its next heartbeat for %v instead of %v", a.TimerUntil, want)
	return beat
}

// checkCommit checks that a leader commits an entry of its term as soon as it learns that a quorum has it.
// replied is the follower whose reply is the input of this step, or nil.
func (m *monitor) checkCommit(replied *follower) {
	b, a := &m.before, &m.after
	_, written := m.in.(raft.Written)
	i := max(a.Commit+1, m.lead.firstIndex)
	reached := (written && a.Durable >= i) || (replied != nil && replied.match >= i)
	if a.MembersAt != b.MembersAt || !reached {
		return
	}

	if isQuorum(&a.Members, func(id raft.ID) bool {
		if id == a.ID {
			return a.Durable >= i
		}
		return m.lead.follower(id).match >= i
	}) {
		m.fail(messages, "does not commit index %d, which a quorum has", i)
	}
}

// checkPromotion checks that a learner gets its vote only when it is less than an election timeout behind (thesis
// §4.2.1), and that a committed joint configuration is left.
func (m *monitor) checkPromotion() {
	b, a := &m.before, &m.after
	for _, id := range b.Members.Promoting {
		f := m.lead.follower(id)
		// reviewed[0] is where the log ended at the last quorum check but one, or at the election.
		if f != nil && a.Members.IsVoter(id) && f.match < max(1, m.lead.reviewed[0]) {
			m.fail(messages, "promotes %s, which has only the entries up to %d", raft.Name(id), f.match)
		}
	}

	if a.Members.Joint() && a.MembersAt <= a.Commit && a.Commit >= m.lead.firstIndex {
		m.fail(messages, "stays in a joint configuration that is committed")
	}
}

// checkTransfer checks the start, the TimeoutNow and the deadline of a leadership transfer (thesis §3.10).
// replied is the follower whose reply is the input, or nil.
func (m *monitor) checkTransfer(replied *follower) {
	l := &m.lead
	b := &m.before
	a := &m.after
	target := b.TransferTo
	if in, ok := m.in.(raft.Transfer); ok && target == 0 {
		target = m.transferTarget(in.To)
		l.transferDeadline = m.now + m.timeout
	}
	if target != 0 && m.now >= l.transferDeadline {
		target = 0
	}
	m.expect(timers, "transfers its leadership to S%d instead of S%d (S0 means none)", a.TransferTo, target)

	for _, s := range m.out.Sends {
		if raft.KindOf(s.Message) != raft.KindTimeoutNow {
			continue
		}
		l.leaseEnded = true
		if (s.To != target && s.To != b.TransferTo) || l.follower(s.To).match != a.Last.Index {
			m.fail(messages, "tells %s to take over, without a transfer or before it has caught up", raft.Name(s.To))
		}
	}

	if target == 0 {
		return
	}
	m.expectWake(l.transferDeadline, "the end of a transfer")
	f := l.follower(target)
	hasCaughtUp := f != nil && f.match == a.Last.Index
	if hasCaughtUp && (f == replied || b.TransferTo == 0) {
		expectMessage(m, target, raft.TimeoutNow{Term: a.Term})
	}
}

// transferTarget returns the member that a request to transfer leadership to id selects, or 0 if there is none.
// An id of 0 selects the voter with the highest match index.
func (m *monitor) transferTarget(id raft.ID) raft.ID {
	var best *follower
	for _, voter := range m.after.Members.Voters {
		f := m.lead.follower(voter)
		if f == nil {
			continue
		}
		isFurthest := best == nil || f.match > best.match
		if voter == id || (id == 0 && isFurthest) {
			best = f
		}
	}
	if best == nil {
		return 0
	}
	return best.id
}
