package check

import (
	"fmt"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// checkVoteRequest checks the term, the self-vote and the last log entry in the RequestVote r that candidate m sends.
func (c *Checker) checkVoteRequest(m *memberModel, r *message.Message) {
	c.observeTerm(m, r.Term)
	if r.Term <= m.campaignTerm {
		return // this campaign was already checked, with an earlier request
	}
	m.campaignTerm = r.Term
	c.checkSingleVote(m, m.id, r.Term)
	if r.Term == m.term {
		c.checkCandidateLog(m, r)
	}
}

// checkSingleVote records m's vote for candidate, which may be m itself, and checks that m has voted for no other
// candidate in term.
func (c *Checker) checkSingleVote(m *memberModel, candidate, term int) {
	earlier, ok := m.votes[term]
	m.votes[term] = vote{candidate, c.now}
	if !ok || earlier.candidate == candidate {
		return
	}
	first := step(earlier.at, m.id, "votes for member %d in term %d", earlier.candidate, term)
	second := step(c.now, m.id, "votes for member %d in the same term", candidate)
	switch {
	case m.restartedAt > earlier.at:
		c.deviate(VoteNotSaved, "A member has voted twice in one term.",
			first, step(m.restartedAt, m.id, "restarts with what it has saved"), second)
	case earlier.candidate == m.id:
		c.hint(CandidateVotesForRival, "A candidate has given its vote to another one.",
			step(earlier.at, m.id, "becomes a candidate in term %d, and votes for itself", term), second)
	default:
		c.deviate(VotesTwice, "A member has voted twice in one term.", first, second)
	}
}

// checkVoteAllowed checks that m was allowed to grant candidate's RequestVote r: r's term is not stale, candidate's
// log is up to date, and m has voted for no one else in that term.
func (c *Checker) checkVoteAllowed(m *memberModel, candidate int, r *message.Message) {
	if r.Term < m.term {
		c.deviate(OldTermAccepted, "A member has voted in a stale term.",
			step(c.now, m.id, "votes for member %d in term %d, although it knows term %d", candidate, r.Term, m.term))
	}
	last, ok := c.lastEntry(m)
	if ok && (r.EntryTerm < last.term || r.EntryTerm == last.term && r.Index < last.index) {
		had := step(m.log.entries[last.index].at, m.id, "has entry %d of term %d", last.index, last.term)
		vote := step(c.now, m.id, "votes for member %d, whose %s", candidate, r.FormatLastEntry())
		switch {
		case m.restartedAt > had.At && c.hasDeviation(LogNotSaved):
			c.deviate(LogNotSaved, "A member has forgotten entries.",
				had, step(m.restartedAt, m.id, "restarts with what it has saved"), vote)
		case m.log.shortAppendTime > had.At && r.Index >= m.log.shortAppendEnd && r.EntryTerm == last.term:
			c.deviate(TruncateAlways, "A member has deleted entries without a conflict.",
				had, c.truncationStep(m), vote)
		default:
			c.deviate(LogsNotCompared, "A member has voted for a candidate whose log is behind its own.", had, vote)
		}
	}
	c.checkSingleVote(m, candidate, r.Term)
}

// checkLeader records that m acts as the leader of term, and checks that the term has no other leader.
func (c *Checker) checkLeader(m *memberModel, term int) {
	c.observeTerm(m, term)
	if term == m.term && !m.leader {
		m.leader = true
		c.checkElected(m, term)
	}
	if other, ok := c.leaders[term]; ok && other != m.id {
		c.violate("ElectionSafety", fmt.Sprintf("Members %d and %d have both led term %d.", other, m.id, term))
	}
	c.leaders[term] = m.id
}

// ClaimedLeadership records that Raft.State of member id reports it as leader of term, and checks that the term has no
// other leader.
func (c *Checker) ClaimedLeadership(id, term int) {
	if other, ok := c.leaders[term]; ok && other != id {
		c.violate("ElectionSafety", fmt.Sprintf("Members %d and %d have both led term %d.", other, id, term))
	}
	c.leaders[term] = id
}

// checkElected checks that m, which has begun to act as leader of term, received votes from a majority in it.
func (c *Checker) checkElected(m *memberModel, term int) {
	if got := len(m.votesReceived[term]); c.votesReadable && got+1 <= len(c.members)/2 {
		steps := append([]trace.Step{step(m.votes[term].at, m.id, "becomes a candidate in term %d", term)},
			c.staleVoteSteps(m, term)...)
		steps = append(steps,
			step(c.now, m.id, "leads term %d, but only %d of %d members have voted for it in this term",
				term, got+1, len(c.members)))
		c.deviate(StaleVotesCounted, "A member leads without the votes of a majority.", steps...)
	}
}

// staleVoteSteps returns a line for the failure report about the latest vote that m received in an earlier term, and
// probably counted toward the given term. It returns nil if there is no such vote.
func (c *Checker) staleVoteSteps(m *memberModel, term int) []trace.Step {
	for t := term - 1; t > 0; t-- {
		for id := range c.members {
			if m.votesReceived[t][id] {
				return []trace.Step{step(c.now, m.id, "has a stale vote from member %d, for term %d", id, t)}
			}
		}
	}
	return nil
}

// checkReplyTerm checks that the term in m's reply to request r is at least the term that m is known to have.
func (c *Checker) checkReplyTerm(m *memberModel, r, reply *message.Message) {
	if reply.Term == 0 || reply.Term < m.term && reply.Term == r.Term && !reply.OK {
		return // the reply has no term, or may just repeat the request's
	}
	if reply.Term < m.term && m.term > m.termBeforeRestart {
		c.deviate(TermDecreases, "The term of a member has decreased.",
			step(c.now, m.id, "was in term %d, and is in term %d now", m.term, reply.Term))
	}
	c.observeTerm(m, reply.Term)
}

// observeTerm records that m has sent a message with term, and checks that m has not fallen below its term from before
// its last restart.
func (c *Checker) observeTerm(m *memberModel, term int) {
	if term < m.term { // within one incarnation, this is just a retry of an old message
		if term < m.termBeforeRestart {
			c.deviate(TermNotSaved, "A member has forgotten its term.",
				step(m.restartedAt, m.id, "restarts; it had been in term %d", m.termBeforeRestart),
				step(c.now, m.id, "is in term %d", term))
		}
		return
	}
	if term > m.term {
		m.term, m.leader = term, false
	}
}

// truncationStep returns an explanation line about the AppendEntries after which m has probably truncated its log by
// mistake.
func (c *Checker) truncationStep(m *memberModel) trace.Step {
	return step(m.log.shortAppendTime, m.id,
		"gets AppendEntries that end at entry %d, such as a heartbeat or an old message", m.log.shortAppendEnd)
}

// checkCandidateLog checks that candidate m has lost no entries: the last entry in its RequestVote r must be at least
// as up to date as the last entry in the model of its log.
func (c *Checker) checkCandidateLog(m *memberModel, r *message.Message) {
	l := &m.log
	last, ok := c.lastEntry(m)
	if !ok || r.EntryTerm > last.term || r.EntryTerm == last.term && r.Index >= last.index {
		return
	}
	accepted := l.entries[last.index].at
	had := step(accepted, m.id, "has entry %d of term %d", last.index, last.term)
	now := step(c.now, m.id, "says that its %s", r.FormatLastEntry())
	switch {
	case last.index == l.snapshotIndex:
		had.Text = fmt.Sprintf("has a snapshot of entries up to %d", last.index)
		c.deviate(WrongIndexAfterSnapshot, "The log of a member ends before its snapshot does.", had, now)
	case l.shortAppendTime > accepted && l.shortAppendEnd == r.Index:
		c.deviate(TruncateAlways, "A member has deleted entries without a conflict.", had, c.truncationStep(m), now)
	case m.restartedAt > accepted:
		c.deviate(LogNotSaved, "A member has forgotten entries.",
			had, step(m.restartedAt, m.id, "restarts with what it has saved"), now)
	case l.snapshotIndex != noIndex:
		c.deviate(WrongIndexAfterSnapshot,
			"A member has lost entries of its log since it deleted those in its snapshot.", had, now)
	default:
		c.deviate(EntriesLost, "A member has lost entries of its log.", had, now)
	}
	l.truncate(r.Index + 1)
}

// lastEntry returns the index and term of the last entry in the model of m's log. known is false if the model is
// unreliable or empty, or ends in a snapshot that m has not applied yet.
func (c *Checker) lastEntry(m *memberModel) (p position, known bool) {
	l := &m.log
	settled := l.last > l.snapshotIndex || l.last != noIndex && l.last < m.nextApply
	return position{l.last, l.entries[l.last].Term}, c.logIsKnown(m) && settled
}
