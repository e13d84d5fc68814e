package monitor

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// election is the account of a member's election timer and of its campaign.
type election struct {
	started bool
	// stickyUntil is an election timeout after the last message from a leader. With lease reads, leaseUntil is the same
	// or an election timeout after a restart.
	stickyUntil, leaseUntil time.Duration
	// attempts counts the expiries of the timer in this term.
	attempts int
	// voted lists the voters that have replied in the current campaign, and granted those that have agreed.
	voted, granted []raft.ID
	// voteWrite is the write of a candidate's vote for itself.
	voteWrite uint64
}

// isOlder reports whether a log that ends at a is less up to date than one that ends at b (§5.4.1).
func isOlder(a, b raft.Position) bool {
	return a.Term < b.Term || (a.Term == b.Term && a.Index < b.Index)
}

// checkElection checks the member's term, its votes and its election timer, and that it campaigns exactly if it has a
// reason.
func (m *monitor) checkElection() {
	e := &m.election
	b, a := &m.before, &m.after
	reset := !e.started || (b.Role == raft.Leader && a.Role != raft.Leader) // whether the timer must restart
	// A restarted member may have supported a leader's lease just before it stopped.
	if !e.started && m.options.LeaseRead && a.Incarnation > 1 {
		e.leaseUntil = m.now + m.timeout
	}
	e.started = true

	term := m.adoptedTerm()
	if term > b.Term {
		e.attempts = 0
	}
	if isFromLeader(m.message) && m.message.MessageTerm() == term {
		reset = true
		e.stickyUntil = m.now + m.timeout
		if m.options.LeaseRead {
			e.leaseUntil = e.stickyUntil
		}
		m.expect(messages, "stays a %v, but the leader of its term makes it a %v", a.Role, raft.Follower)
		m.expect(messages, "takes S%d for the leader (S0 means none), although S%d is", a.Leader, m.from)
	}
	reset = m.checkVote(term) || reset

	won := term == b.Term && m.countVote()
	if a.Role == raft.Leader {
		m.expectAction(messages, "become the leader with the votes that it has", b.Role != raft.Leader, won)
		m.expect(messages, "is in term %d, but must be in term %d", a.Term, term)
		return
	}
	if won && b.Role == raft.Candidate {
		m.fail(messages, "has a quorum of votes, but does not lead")
	}

	// It campaigns after a won pre-vote, for a transfer, or when its timer expires.
	_, forced := m.in.(raft.Campaign)
	_, transfer := m.message.(*raft.TimeoutNow)
	transfer = transfer && m.message.MessageTerm() == b.Term && m.from == b.Leader && m.mayCampaign()
	isDue := m.now >= b.TimerUntil || (forced && m.now >= e.leaseUntil)
	expired := isDue && !reset && !won && !transfer
	if expired {
		e.attempts++
	}
	if won || transfer || (expired && m.mayCampaign()) {
		m.checkCampaign(term, won || transfer || !m.options.PreVote, transfer)
	} else {
		m.checkNoCampaign(term, reset)
	}
	m.checkElectionTimer(reset || won || transfer || expired)
}

// adoptedTerm returns the member's term after it has read that of the message (§5.1).
func (m *monitor) adoptedTerm() raft.Term {
	// A pre-vote request and its grant carry a term that has not begun.
	ignored := false
	switch x := m.message.(type) {
	case nil, *raft.RequestPreVote:
		ignored = true
	case *raft.RequestPreVoteReply:
		ignored = x.Granted
	case *raft.RequestVote:
		ignored = !x.Transfer && m.isSticky()
	}
	if ignored {
		return m.before.Term
	}
	return max(m.before.Term, m.message.MessageTerm())
}

// isSticky reports whether the member must disregard candidates (thesis §4.2.3).
func (m *monitor) isSticky() bool {
	e := &m.election
	b := &m.before
	hasRecentLeader := b.Leader != 0 && m.now < e.stickyUntil
	return m.options.Stickiness && (b.Role == raft.Leader || m.now < e.leaseUntil || hasRecentLeader)
}

// checkVote checks the reply to a request for a vote or pre-vote, and reports whether the member has voted.
func (m *monitor) checkVote(term raft.Term) (granted bool) {
	b := &m.before
	isUpToDate := func(last raft.Position) bool { return !isOlder(last, b.Last) && !isOlder(last, b.Lost) }
	switch x := m.message.(type) {
	case *raft.RequestPreVote:
		want := raft.RequestPreVoteReply{Term: term}
		if x.Term > term && !m.isSticky() && isUpToDate(x.Last) {
			want = raft.RequestPreVoteReply{Term: x.Term, Granted: true}
		}
		expectMessage(m, m.from, want)
	case *raft.RequestVote:
		// The member has not adopted the candidate's term, so it is disregarding the candidate.
		if x.Term > term {
			_, n := m.sent[*raft.RequestVoteReply](m.from)
			m.expect(messages, "sends %d replies instead of %d to a candidate, though it has a live leader", n, 0)
			return false
		}

		hasFreeVote := term > b.Term || b.Vote == 0 || b.Vote == m.from
		isBoundByLease := !x.Transfer && m.now < m.election.leaseUntil
		granted = x.Term == term && hasFreeVote && !isBoundByLease && isUpToDate(x.Last)
		expectMessage(m, m.from, raft.RequestVoteReply{Term: term, Granted: granted})
		if granted {
			m.expect(durability, "records a vote for S%d (S0 means none), but grants it to S%d", m.after.Vote, m.from)
		}
	}
	return granted
}

// countVote counts the vote or pre-vote that the input brings, and reports whether that completes a quorum.
func (m *monitor) countVote() bool {
	b := &m.before
	switch x := m.message.(type) {
	case *raft.RequestVoteReply:
		return b.Role == raft.Candidate && x.Term == b.Term && m.addVote(m.from, x.Granted)
	case *raft.RequestPreVoteReply:
		// A granted pre-vote carries the proposed term, and a refusal carries the voter's own.
		return b.Role == raft.PreCandidate && (!x.Granted || x.Term == b.Term+1) && m.addVote(m.from, x.Granted)
	}

	// A candidate's own vote counts once it is durable.
	_, written := m.in.(raft.Written)
	return written && b.Role == raft.Candidate && m.disk.durable >= m.election.voteWrite && m.addVote(b.ID, true)
}

// addVote records the first reply of a voter, and reports whether the campaign has a quorum.
func (m *monitor) addVote(voter raft.ID, granted bool) bool {
	e := &m.election
	if slices.Contains(e.voted, voter) || !m.before.Members.IsVoter(voter) {
		return false
	}

	e.voted = append(e.voted, voter)
	if granted {
		e.granted = append(e.granted, voter)
	}
	return isQuorum(&m.before.Members, func(id raft.ID) bool { return slices.Contains(e.granted, id) })
}

// mayCampaign reports whether the member has lost no entries and is a voter. While its removal or demotion is not
// committed, that depends on older configurations, and the node's decision is accepted.
func (m *monitor) mayCampaign() bool {
	b, a := &m.before, &m.after
	switch {
	case a.Lost != raft.Position{}:
		return false
	case a.Members.IsVoter(a.ID):
		return true
	}
	hasCampaigned := a.Role != raft.Follower && (a.TimerFrom == m.now || a.Term > b.Term)
	return a.MembersAt > a.Commit && hasCampaigned
}

// checkCampaign checks that the member, which was in term, asks all voters for a pre-vote, or for a vote if binding.
func (m *monitor) checkCampaign(term raft.Term, binding, transfer bool) {
	e := &m.election
	a := &m.after
	e.voted, e.granted = e.voted[:0], e.granted[:0]
	role := raft.PreCandidate
	if binding || m.addVote(a.ID, true) { // a sole voter wins its pre-vote at once
		role = raft.Candidate
		term++
		e.attempts = 0
		e.voted, e.granted = nil, nil
		e.voteWrite = m.disk.termWrite
	}

	m.expect(timers, "is a %v, but must start an election as a %v", a.Role, role)
	m.expect(messages, "is in term %d, but must be in term %d", a.Term, term)
	m.expect(messages, "campaigns, and takes S%d for the leader instead of S%d (none)", a.Leader, 0)
	for _, id := range a.Members.Members() {
		switch {
		case id == a.ID || !a.Members.IsVoter(id):
		case role == raft.Candidate:
			expectMessage(m, id, raft.RequestVote{Term: term, Last: a.Last, Transfer: transfer})
		default:
			expectMessage(m, id, raft.RequestPreVote{Term: term + 1, Last: a.Last})
		}
	}
}

// checkNoCampaign checks that a member without a reason to campaign keeps its role and leader, or becomes a follower.
// term is the member's term after the message, and reset says whether its election timer must restart.
func (m *monitor) checkNoCampaign(term raft.Term, reset bool) {
	b, a := &m.before, &m.after
	role := b.Role
	leader := b.Leader
	if term > b.Term || b.Role == raft.Leader {
		leader = 0
	}
	if term > b.Term || reset {
		role = raft.Follower
	}

	m.expect(timers, "is a %v, but without a reason for an election must be a %v", a.Role, role)
	m.expect(messages, "is in term %d, but must be in term %d", a.Term, term)
	if !isFromLeader(m.message) || m.message.MessageTerm() != term {
		m.expect(messages, "takes S%d for the leader instead of S%d (S0 means none)", a.Leader, leader)
	}
}

// checkElectionTimer checks that the timer restarts with a new timeout if it should, and otherwise keeps running.
func (m *monitor) checkElectionTimer(restarts bool) {
	a := &m.after
	want := m.before.TimerUntil
	if restarts {
		want = m.now + max(m.timeout, m.config.Raft.ElectionTimeout(a.ID, a.Term, m.election.attempts))
	}
	m.expect(timers, "has its election timer expire at %v instead of %v", a.TimerUntil, want)
	m.expectWake(want, "an election")
}
