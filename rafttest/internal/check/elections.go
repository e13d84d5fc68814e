package check

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// checkVoteRequest checks the term, the self-vote and the last log entry in the RequestVote r that candidate m sends.
func (c *Checker) checkVoteRequest(m *memberModel, r *message.Message) {
	c.observeTerm(m, r.Term)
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

	first := earlier.step("votes for member %d in term %d", earlier.candidate, term)
	if earlier.candidate == m.id {
		first = earlier.step("becomes a candidate in term %d", term)
	}
	second := c.now.step("votes for member %d in the same term", candidate)
	s := electionScope(term)
	restarted := m.restart.at > earlier.at
	const summary = "A member has voted twice in one term."

	switch {
	case restarted && c.HasDeviation(TermNotSaved):
		c.deviate(TermNotSaved, s, summary, first, m.restartStep(), second)
	case restarted && earlier.candidate == m.id:
		c.deviate(OwnVoteLost, s, summary, first, m.restartStep(), second)
	case restarted && m.heartbeatSaved < earlier.at && !c.HasDeviation(VotesTwice):
		// If a heartbeat has changed the disk since the first vote, that may have cleared it, rather than the restart.
		c.deviate(VoteNotSaved, s, summary, first, m.restartStep(), second)
	case earlier.candidate == m.id:
		// Only a hint: this is safe if the candidate no longer counts its own vote.
		c.hint(CandidateVotesForRival, s, "A candidate has given its vote to another one.", first, second)
	default:
		c.deviate(VotesTwice, s, summary, first, second)
	}
}

// restartStep describes m's last restart.
func (m *memberModel) restartStep() trace.Step {
	return m.restart.step("restarts with what it has saved")
}

// checkVoteAllowed checks that m was allowed to grant candidate's RequestVote r: r's term is not stale, and candidate's
// log is up to date.
func (c *Checker) checkVoteAllowed(m *memberModel, candidate int, r *message.Message) {
	if r.Term < m.term {
		c.deviate(OldTermAccepted, termScope(r.Term, r.Term), "A member has voted in a stale term.",
			c.now.step("votes for member %d in term %d, although it knows term %d", candidate, r.Term, m.term))
	}

	if had, missing, ok := c.entriesBeyond(m, r); ok {
		vote := c.now.step("votes for member %d, whose %s", candidate, r.FormatLastEntry())
		// The vote is wrong for the log that m should have. First look for signs that its real log differs.
		switch l := &m.log; {
		case m.restart.at > had.At && c.HasDeviation(LogNotSaved):
			c.deviate(LogNotSaved, missing, "A member has forgotten entries.", had, m.restartStep(), vote)
		case m.lastApply.kind == trace.SnapshotApplied && m.lastApply.at > had.At && l.snapshotIndex < l.last &&
			r.Index >= l.snapshotIndex && !c.HasDeviation(LogsNotCompared): // right if the log ends with the snapshot
			c.deviate(EntriesLost, missing, "A member has lost entries of its log.",
				had, m.lastApply.step("applies a snapshot that ends before that entry"), vote)
		case l.shortAppend.at > had.At && l.shortAppendEnd < missing.entries.from && r.Index < l.last &&
			!c.HasDeviation(LogsNotCompared): // the vote is right if the log ends where that request did
			c.deviate(TruncateAlways, missing, "A member has deleted entries without a conflict.",
				had, m.truncationStep(), vote)
		case l.last == l.snapshotIndex && l.discardedLast > l.last:
			c.hint(SuffixKept, missing, "A member has kept entries that its snapshot contradicts.", had, vote)
		default:
			c.deviate(LogsNotCompared, missing, "A member has voted for a candidate whose log is behind its own.",
				had, vote)
		}
	}
}

// checkLeader records that m acts as the leader of term, and checks that the term has no other leader.
func (c *Checker) checkLeader(m *memberModel, term int) {
	c.observeTerm(m, term)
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
	} else if first.member != c.now.member {
		steps := []trace.Step{first.step("leads term %d", term), c.now.step("leads term %d, too", term)}
		c.violate("ElectionSafety", electionScope(term),
			fmt.Sprintf("Members %d and %d have both led term %d.", first.member, c.now.member, term),
			// A step without a kind is from ClaimedLeadership, and has no event in the trace.
			slices.DeleteFunc(steps, func(s trace.Step) bool { return s.Kind == "" })...)
	}
}

// checkElected checks that m, which has begun to act as leader of term, received votes from a majority in it.
func (c *Checker) checkElected(m *memberModel, term int) {
	voters := map[int]bool{m.id: true}
	var stale []trace.Step
	for _, v := range m.votesReceived {
		leader, led := c.leaders[v.term]
		if v.term == term {
			voters[v.voter] = true
		} else if v.at > m.campaign.at || v.term == term-1 && (!led || leader.member != m.id) {
			// m may have counted this old vote: it came during this campaign, or is from the previous term, which m has
			// not won.
			stale = append(stale, v.step("gets the vote of member %d for term %d", v.voter, v.term))
		}
	}
	missing := len(c.members)/2 + 1 - len(voters)
	if !c.votesReadable || missing <= 0 {
		return
	}

	const summary = "A member leads without the votes of a majority."
	began := m.campaign.step("becomes a candidate in term %d", term)
	leads := c.now.step("leads term %d, but only %d of %d members have voted for it in this term",
		term, len(voters), len(c.members))
	s := termScope(term, term)
	switch {
	case len(stale) > 0 && stale[len(stale)-1].At == c.now.at:
		// m leads at the very moment at which an old vote arrives.
		c.deviate(StaleVotesCounted, s, summary, stale[len(stale)-1], leads)
	case m.campaignTerm != term:
		c.deviate(NotElected, s, summary, c.now.step("acts as leader of term %d, in which it was no candidate", term))
	case len(stale) >= missing && !c.HasDeviation(TooFewVotes):
		c.deviate(StaleVotesCounted, s, summary, append(stale[len(stale)-missing:], began, leads)...)
	case len(voters) == 1 && c.hasLed(m):
		// Nobody else has voted for m, so it probably still acts on an earlier victory.
		c.deviate(NotElected, s, summary, began, leads)
	default:
		c.deviate(TooFewVotes, s, summary, began, leads)
	}
}

// hasLed reports whether m has led any term since its last restart.
func (c *Checker) hasLed(m *memberModel) bool {
	// votesReceived is cleared at a restart, so it has only the terms since then.
	return slices.ContainsFunc(m.votesReceived, func(v receivedVote) bool {
		leader, led := c.leaders[v.term]
		return led && leader.member == m.id
	})
}

// checkReplyTerm checks that the term in m's reply to request r is at least the term that m is known to have.
func (c *Checker) checkReplyTerm(m *memberModel, r, reply *message.Message) {
	if reply.Term == 0 || reply.Term < m.term && reply.Term == r.Term && !reply.OK {
		return // the reply has no term, or may just repeat the request's
	}
	// observeTerm reports a term that was lost in a restart.
	if reply.Term < m.term && m.term > m.termBeforeRestart {
		c.deviate(TermDecreases, termScope(reply.Term, m.term), "The term of a member has decreased.",
			c.now.step("replies in term %d, although it was in term %d before", reply.Term, m.term))
	}
	c.observeTerm(m, reply.Term)
}

// observeTerm records that m has sent a message with term, and checks that m has not fallen below its term from before
// its last restart.
func (c *Checker) observeTerm(m *memberModel, term int) {
	if term < m.term { // within one incarnation, this is just a retry of an old message
		if term < m.termBeforeRestart {
			c.deviate(TermNotSaved, termScope(term, m.termBeforeRestart), "A member has forgotten its term.",
				m.restart.step("restarts; it had been in term %d", m.termBeforeRestart),
				c.now.step("is in term %d", term))
		}
		return
	}
	if term > m.term {
		m.term, m.leader = term, false
	}
}

// truncationStep returns an explanation line about the AppendEntries after which m has probably truncated its log by
// mistake.
func (m *memberModel) truncationStep() trace.Step {
	return m.log.shortAppend.step(
		"accepts AppendEntries that end at entry %d, such as a heartbeat or an old message", m.log.shortAppendEnd)
}

// checkCandidateLog checks that candidate m has lost no entries: the last entry in its RequestVote r must be at least
// as up to date as the last entry in the model of its log.
func (c *Checker) checkCandidateLog(m *memberModel, r *message.Message) {
	l := &m.log
	had, missing, ok := c.entriesBeyond(m, r)
	if !ok {
		return
	}

	now := c.now.step("says that its %s", r.FormatLastEntry())
	switch {
	case l.last == l.snapshotIndex && r.Index > l.last && r.EntryTerm > 0:
		// The real log is longer than the model's, but ends in an older term.
		c.deviate(SuffixKept, missing, "A member has kept entries that its snapshot contradicts.", had, now)
	case r.Index > l.last && r.EntryTerm > 0 && m.restart.at < had.At:
		c.deviate(ConflictKept, missing, "A member has kept entries after one that it has replaced.", had, now)
	case l.last == l.snapshotIndex:
		c.deviate(WrongIndexAfterSnapshot, missing, "The log of a member is older than its snapshot.", had, now)
	case l.shortAppend.at > had.At && l.shortAppendEnd == r.Index:
		c.deviate(TruncateAlways, missing, "A member has deleted entries without a conflict.",
			had, m.truncationStep(), now)
	case m.restart.at > had.At:
		c.deviate(LogNotSaved, missing, "A member has forgotten entries.", had, m.restartStep(), now)
	default:
		c.deviate(EntriesLost, missing, "A member has lost entries of its log.", had, now)
	}
	// From here on, the model's log is no longer than m says.
	l.truncate(r.Index + 1)
}

// entriesBeyond reports whether m's log is known to be more up to date than the one in the RequestVote r. If so, it
// describes m's last entry, and returns the scope of the entries that the other log lacks.
func (c *Checker) entriesBeyond(m *memberModel, r *message.Message) (had trace.Step, missing scope, ok bool) {
	l := &m.log
	beyond := func(index int) bool {
		e, ok := l.entries[index]
		return ok && (e.Term > r.EntryTerm || e.Term == r.EntryTerm && index > r.Index)
	}
	last := l.entries[l.last]
	settled := l.last > l.snapshotIndex || c.hasApplied(m, l.last) // a member may ignore a snapshot silently
	// An entry of r's own term can have arrived after r was built.
	if !c.logIsKnown(m) || !settled || !beyond(l.last) || last.Term >= r.Term {
		return had, missing, false
	}

	// A leader need not save what a majority of its followers has: Ongaro's dissertation, §10.2.1.
	c.uncertain = c.uncertain || last.writtenAsLeader && m.restart.at > last.at
	first := l.last
	for beyond(first - 1) {
		first--
	}

	had = last.storedStep(l.last)
	if last.Command == "" && l.last == l.snapshotIndex {
		had = last.step("gets a snapshot that ends with entry %d of term %d", l.last, last.Term)
	}
	return had, entryScope(first, l.last), true
}
