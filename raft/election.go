package raft

import (
	"slices"
	"time"
)

// electionState is a member's view of the current or next election.
type electionState struct {
	// deadline is when this member starts an election unless it hears from a leader.
	deadline time.Duration
	// resetAt is when the election timer was last reset.
	resetAt time.Duration
	// attempt counts this member's election attempts in the current term. Each attempt gets a new timeout.
	attempt int
	// timeout is the current randomized election timeout.
	timeout time.Duration
	// lastLeaderContact is when this member last heard from a leader.
	lastLeaderContact time.Duration
	// abstainUntil keeps a restarted member out of elections until any read lease that it granted has expired.
	abstainUntil time.Duration
	// granted and refused list the members that granted or refused this candidate their vote, in ascending order.
	granted, refused []ID
}

// clearVotes forgets the replies of the previous election.
func (e *electionState) clearVotes() {
	e.granted = e.granted[:0]
	e.refused = e.refused[:0]
}

// resetElectionTimer resets the election timer (§5.2).
func (n *Node) resetElectionTimer() {
	n.election.resetAt = n.now
	n.election.deadline = n.now + n.election.timeout
}

// setAttempt records how many elections this member has tried in its term, and picks a new election timeout (§5.2).
func (n *Node) setAttempt(attempt int) {
	timeout := n.config.ElectionTimeout(n.config.ID, n.term, attempt)
	n.election.attempt = attempt
	n.election.timeout = max(timeout, n.config.MinElectionTimeout)
}

// expireElectionTimer makes the election timer fire now. It does nothing while a leader's read lease may rely on this
// member waiting out the full timeout (thesis §6.4.1).
func (n *Node) expireElectionTimer() {
	if n.supportsLease() {
		n.ignore(Sticky)
		return
	}
	n.election.deadline = n.now
}

// mayCampaign reports whether this member may start an election.
func (n *Node) mayCampaign() bool {
	return n.config.Rules.MayCampaign(n.mayBeVoter(), n.hasLostEntries())
}

// mayBeVoter reports whether this member is a voter, or was one and its removal is not known to be committed. Such a
// member must still campaign, because no other log may be complete enough to win (thesis §4.2.2).
func (n *Node) mayBeVoter() bool {
	isVoter := func(c configurationEntry) bool { return c.IsVoter(n.config.ID) }
	sinceCommit := n.configurations[n.findConfiguration(n.commit):]
	return n.members.IsVoter(n.config.ID) || slices.ContainsFunc(sinceCommit, isVoter)
}

// campaign starts an election, or a pre-vote if Options.PreVote is set.
func (n *Node) campaign() {
	n.setAttempt(n.election.attempt + 1)
	if !n.mayCampaign() {
		n.resetElectionTimer()
		return
	}

	n.leader = 0
	n.abortReads()
	if n.config.Options.PreVote {
		n.becomePreCandidate()
		return
	}
	n.becomeCandidate(false)
}

// becomePreCandidate requests pre-votes without increasing the term (thesis §9.6).
func (n *Node) becomePreCandidate() {
	n.role = PreCandidate
	n.election.clearVotes()
	n.resetElectionTimer()

	n.broadcast(&RequestPreVote{Term: n.term + 1, Last: n.log.last})
	n.countPreVote(n.config.ID, true) // nothing was written, so its own pre-vote counts at once
}

// becomeCandidate increments the term, votes for this member and requests votes (Figure 2, Candidates). The member's
// own vote counts once it is durable. transfer is set if the leader requested the election with TimeoutNow.
func (n *Node) becomeCandidate(transfer bool) {
	n.role = Candidate
	n.election.clearVotes()
	n.setTermVote(n.term+1, n.config.ID)
	n.setAttempt(0)
	n.resetElectionTimer()

	n.broadcast(&RequestVote{Term: n.term, Last: n.log.last, Transfer: transfer})
}

// handleRequestVote implements Figure 2, RequestVote RPC, receiver. It also replies to candidates that are not in this
// member's configuration, because the entry that adds them may not have arrived yet (thesis §4.1).
func (n *Node) handleRequestVote(from ID, m *RequestVote) {
	if m.Term > n.term {
		// receive has not adopted the term, because this member still hears from a leader (thesis §4.2.3).
		n.ignore(Sticky)
		return
	}

	// RequestVote 1: refuse an earlier term (§5.1). Also refuse during a leader's read lease (thesis §6.4.1).
	rules := &n.config.Rules
	abstains := n.supportsLease() && !m.Transfer
	mayVote := m.Term == n.term && !abstains && rules.MayVote(n.mayBeVoter())

	// RequestVote 2: one vote per term (§5.2), and only for a log that is at least as up to date (§5.4.1).
	granted := mayVote && rules.MayGrantVote(n.vote, from) && rules.UpToDate(m.Last, n.lastForVoting())
	if granted {
		n.grantVote(from)
	}
	n.send(from, &RequestVoteReply{Term: n.term, Granted: granted})
}

// grantVote votes for a candidate. The vote is durable before the reply is sent (§5.2).
func (n *Node) grantVote(candidate ID) {
	n.becomeFollower(n.term, n.leader) // a pre-candidate gives up its own attempt
	if n.vote != candidate {
		n.setTermVote(n.term, candidate)
	}
	n.resetElectionTimer() // Figure 2, Followers: granting a vote postpones the next election; refusing does not
}

// handleRequestPreVote replies whether this member would grant a vote. It changes no state (thesis §9.6).
func (n *Node) handleRequestPreVote(from ID, m *RequestPreVote) {
	rules := &n.config.Rules
	wouldAdoptTerm := m.Term > n.term && !n.ignoresCandidates()
	if wouldAdoptTerm && rules.MayVote(n.mayBeVoter()) && rules.UpToDate(m.Last, n.lastForVoting()) {
		n.send(from, &RequestPreVoteReply{Term: m.Term, Granted: true})
		return
	}

	// A refusal carries this member's own term, from which a sender that is behind learns it.
	n.send(from, &RequestPreVoteReply{Term: n.term})
}

// handleRequestVoteReply implements Figure 2, Candidates: a candidate with votes from a majority becomes leader.
func (n *Node) handleRequestVoteReply(from ID, m *RequestVoteReply) {
	if n.role != Candidate {
		n.ignore(Stale)
		return
	}
	n.countVote(from, m.Term, m.Granted)
}

// handleRequestPreVoteReply counts a pre-vote, unless m is stale or this member is no longer a pre-candidate.
func (n *Node) handleRequestPreVoteReply(from ID, m *RequestPreVoteReply) {
	// A granted pre-vote echoes the term that was requested.
	grantsOtherTerm := m.Granted && m.Term != n.term+1
	if n.role != PreCandidate || grantsOtherTerm {
		n.ignore(Stale)
		return
	}
	n.countPreVote(from, m.Granted)
}

// countVote records the vote that voterID cast in term. This member becomes leader if that completes a quorum.
func (n *Node) countVote(voterID ID, term Term, granted bool) {
	if n.recordVote(voterID, term, granted) {
		n.becomeLeader()
	}
}

// countPreVote records the pre-vote of voterID, and starts the real election if that completes a quorum.
func (n *Node) countPreVote(voterID ID, granted bool) {
	if n.recordVote(voterID, n.term, granted) {
		n.becomeCandidate(false)
	}
}

// recordVote records the vote that voterID cast in term, and reports whether this candidate has now won.
func (n *Node) recordVote(voterID ID, term Term, granted bool) bool {
	e := &n.election
	counted := containsID(e.granted, voterID) || containsID(e.refused, voterID)
	if !n.members.IsVoter(voterID) || !n.config.Rules.VoteCounts(term, n.term, counted) {
		n.ignoreVote(voterID, counted)
		return false
	}

	if !granted {
		e.refused = insertID(e.refused, voterID)
		return false
	}
	e.granted = insertID(e.granted, voterID)
	return n.hasQuorum(e.granted)
}

// ignoreVote reports in Output.Ignored why the vote of voterID does not count.
func (n *Node) ignoreVote(voterID ID, alreadyVoted bool) {
	switch {
	case voterID == n.config.ID:
		// A candidate recounts its own vote after every disk sync. Don't report that as a duplicate.
	case !n.members.IsVoter(voterID):
		n.ignore(UnknownSender)
	case alreadyVoted:
		n.ignore(Duplicate)
	default:
		n.ignore(Stale)
	}
}

// ignoresCandidates reports whether this member disregards vote requests, because it has recently heard from a leader
// (thesis §4.2.3) or a leader's read lease may rely on it.
func (n *Node) ignoresCandidates() bool {
	if !n.config.Options.Stickiness {
		return false
	}
	hearsLeader := n.leader != 0 && n.now < n.election.lastLeaderContact+n.config.MinElectionTimeout
	return n.role == Leader || hearsLeader || n.supportsLease()
}

// supportsLease reports whether a leader's read lease may still rely on this member not voting (thesis §6.4.1). That
// includes leaders of earlier terms, because the term can increase without an election.
func (n *Node) supportsLease() bool {
	e := &n.election
	return n.config.Options.LeaseRead &&
		(n.now < e.abstainUntil || n.now < e.lastLeaderContact+n.config.MinElectionTimeout)
}

// broadcast sends m to all other voters.
func (n *Node) broadcast(m Message) {
	for _, id := range n.members.Voters {
		if id != n.config.ID {
			n.send(id, m)
		}
	}

	// In a joint configuration, the old voters have a say too (§6).
	for _, id := range n.members.Outgoing {
		if id != n.config.ID && !containsID(n.members.Voters, id) {
			n.send(id, m)
		}
	}
}
