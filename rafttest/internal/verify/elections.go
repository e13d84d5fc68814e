package verify

import (
	"fmt"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// checkVoteRequest checks the term, the self-vote and the last log entry in the RequestVote r that candidate m sends.
func (c *Checker) checkVoteRequest(m *memberModel, r *message.Message) {
	c.observeTerm(m, r.Term)
	m.campaigns[r.Term] = true
	if r.Term <= m.campaignTerm {
		return // this campaign was already checked, with an earlier request
	}

	m.campaignTerm, m.campaign = r.Term, exchange{c.now, *r, m.id}
	c.checkSingleVote(m, m.id, r.Term)
	if r.Term == m.term {
		c.checkCandidateLog(m, r)
	}
}

// checkSingleVote records m's vote for candidate, which may be m itself, and checks that m has voted for no other
// candidate in term.
func (c *Checker) checkSingleVote(m *memberModel, candidate, term int) {
	earlier, ok := m.votes[term]
	m.votes[term] = vote{c.now, candidate}
	if !ok || earlier.candidate == candidate {
		return
	}

	first, second := earlier.voteStep(term), m.votes[term].voteStep(term)
	const summary = "A member has voted twice in one term."
	switch {
	case m.restart.at > earlier.at:
		c.deviate(VotesAgainAfterRestart, electionScope(term), summary, first, m.restartStep(), second)
	case earlier.candidate != m.id: // a candidate may give up its own vote, but must not count it: see checkElected
		c.deviate(VotesTwice, electionScope(term), summary, first, second)
	}
}

// voteStep describes v, which was cast in term.
func (v vote) voteStep(term int) trace.Step {
	if v.candidate == v.member {
		return v.step("becomes a candidate in term %d", term)
	}
	return v.step("votes for member %d in term %d", v.candidate, term)
}

// restartStep describes m's last restart.
func (m *memberModel) restartStep() trace.Step {
	return m.restart.step("restarts")
}

// checkVoteAllowed checks that m was allowed to grant candidate's RequestVote r: r's term is not stale, and candidate's
// log is up to date.
func (c *Checker) checkVoteAllowed(m *memberModel, candidate int, r *message.Message) {
	if r.Term < m.term {
		c.deviate(OldTermAccepted, termScope(r.Term, r.Term), "A member has voted in a stale term.",
			c.now.step("votes for member %d in term %d, although it knows term %d", candidate, r.Term, m.term))
	}

	if steps, missing := c.entriesBeyond(m, r); steps != nil {
		c.deviate(VoteForOlderLog, missing, "A member has voted for a candidate that lacks entries which it has had.",
			append(steps, c.now.step("votes for member %d, whose %s", candidate, r.FormatLastEntry()))...)
	}
}

// checkLeader records that m acts as the leader of term, and checks that the term has no other leader.
func (c *Checker) checkLeader(m *memberModel, term int) {
	c.observeTerm(m, term)
	if c.now.kind == trace.RequestSent {
		m.ledTerm = max(m.ledTerm, term)
	}
	if term == m.term && !m.leader {
		m.leader = true
		if first, led := c.leaders[term]; !led || first.member != m.id { // a Raft may save its role
			c.checkElected(m, term)
		}
	}
	c.checkOnlyLeader(term)
}

// ClaimedLeadership records that Raft.State of member id reports it as leader of term, and checks that the term has no
// other leader.
func (c *Checker) ClaimedLeadership(id, term int) {
	c.begin(id, "") // the trace has no event for it
	c.checkOnlyLeader(term)
}

// checkOnlyLeader checks that only the member of the current event has led term.
func (c *Checker) checkOnlyLeader(term int) {
	first, ok := c.leaders[term]
	if !ok {
		c.leaders[term] = c.now
		c.maxLeaderTerm = max(c.maxLeaderTerm, term)
	}
	if !ok || first.member == c.now.member {
		return
	}

	// Only a request shows that a member acts as leader. What Propose and State return may be wrong by itself.
	verb := "led"
	var steps []trace.Step
	for _, e := range []event{first, c.now} {
		switch e.kind {
		case trace.RequestSent:
			steps = append(steps, e.step("leads term %d", term))
		case trace.Proposed:
			steps = append(steps, e.step("returns term %d from Propose, as its leader", term))
			fallthrough
		default:
			verb = "claimed to lead"
		}
	}
	c.violate("ElectionSafety", electionScope(term),
		fmt.Sprintf("Members %d and %d have both %s term %d.", first.member, c.now.member, verb, term), steps...)
}

// checkElected checks that m, which has begun to act as leader of term, received votes from a majority in it.
func (c *Checker) checkElected(m *memberModel, term int) {
	mistake, voters := NotElected, map[int]bool{}
	var steps []trace.Step
	// m may have voted for itself without having sent a request yet, so the count is an upper bound.
	if own, voted := m.votes[term]; !voted || own.candidate == m.id {
		voters[m.id] = true
	} else {
		steps = append(steps, own.voteStep(term))
	}

	for _, v := range m.votesReceived {
		if v.term == term {
			voters[v.voter] = true
		} else if v.at == c.now.at { // nothing else happens at the instant at which a message arrives
			mistake = StaleVotesCounted
			steps = append(steps, v.step("gets the vote of member %d for term %d", v.voter, v.term))
		}
	}

	if c.votesReadable && len(voters) <= len(c.members)/2 {
		steps = append(steps,
			c.now.step("leads term %d, but has at most %d of %d votes of this term", term, len(voters), len(c.members)))
		c.deviate(mistake, termScope(term, term), "A member leads without the votes of a majority.", steps...)
	}
}

// checkReplyTerm checks that the term in m's reply to request r is at least the term that m is known to have.
func (c *Checker) checkReplyTerm(m *memberModel, r, reply *message.Message) {
	if reply.Term == 0 || (reply.Term < m.term && reply.Term == r.Term && !reply.OK) {
		return // the reply has no term, or may just repeat the request's
	}
	// observeTerm reports a term that was lost in a restart.
	if reply.Term < m.term && m.term > m.termBeforeRestart {
		c.deviate(TermDecreases, termScope(reply.Term, m.term), "A member has replied in an earlier term.",
			c.now.step("replies in term %d, although it was in term %d before", reply.Term, m.term))
	}
	c.observeTerm(m, reply.Term)
}

// observeTerm records that m has sent a message with term, and checks that m has not fallen below its term from before
// its last restart.
func (c *Checker) observeTerm(m *memberModel, term int) {
	if term < m.term { // within one incarnation, this is just a retry of an old message
		if term < m.termBeforeRestart {
			c.deviate(TermLostInRestart, termScope(term, m.termBeforeRestart),
				"A member is in an earlier term than before its restart.",
				m.restart.step("restarts; it had been in term %d", m.termBeforeRestart),
				c.now.step("is in term %d", term))
		}
		return
	}
	if term > m.term {
		m.term, m.leader = term, false
	}
}

// checkCandidateLog checks that candidate m has lost no entries: the last entry in its RequestVote r must be at least
// as up to date as the last entry in the model of its log.
func (c *Checker) checkCandidateLog(m *memberModel, r *message.Message) {
	steps, missing := c.entriesBeyond(m, r)
	if steps == nil {
		return
	}

	mistake := EntriesLost
	if m.restart.at > steps[0].At {
		mistake = EntriesLostAfterRestart
	}
	c.deviate(mistake, missing, "A candidate reports an older log than it has had.",
		append(steps, c.now.step("says that its %s", r.FormatLastEntry()))...)
	// From here on, the model's log is no longer than m says.
	m.log.truncate(r.Index + 1)
}

// entriesBeyond returns no steps unless m's log is known to be more up to date than the one in the RequestVote r. The
// steps say since when m has had its last entry, and what has happened to its log since. missing has the entries that
// the other log lacks.
func (c *Checker) entriesBeyond(m *memberModel, r *message.Message) (steps []trace.Step, missing scope) {
	l := &m.log
	beyond := func(index int) bool {
		e, ok := l.entries[index]
		return ok && (e.Term > r.EntryTerm || (e.Term == r.EntryTerm && index > r.Index))
	}
	last := l.entries[l.last]
	settled := l.last > l.snapshotIndex || c.hasApplied(m, l.last) // a member may ignore a snapshot silently
	// An entry of r's own term can have arrived after r was built.
	if !c.logIsKnown(m) || !settled || !beyond(l.last) || last.Term >= r.Term {
		return nil, missing
	}

	// A leader need not save what a majority of its followers has: Ongaro's dissertation, §10.2.1.
	c.uncertain = c.uncertain || (last.writtenAsLeader && m.restart.at > last.at)
	first := l.last
	for beyond(first - 1) {
		first--
	}

	steps = append(steps, last.storedStep(l.last))
	if m.restart.at > last.at {
		steps = append(steps, m.restartStep())
	}
	if l.shortAppend.at > last.at {
		steps = append(steps, l.shortAppend.step("accepts AppendEntries that end at entry %d", l.shortAppendEnd))
	}
	if m.lastApply.kind == trace.SnapshotApplied && m.lastApply.at >= last.at {
		steps = append(steps, m.lastApply.step("applies a snapshot of entries up to %d", m.nextApply-1))
	}
	return steps, entryScope(first, l.last)
}
