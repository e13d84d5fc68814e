package check

import (
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// voteRequested judges a member that asks for votes.
func (j *Checker) voteRequested(m *member, r *message.Message) {
	j.showsTerm(m, r.Term)
	if r.Term <= m.campaign {
		return // the same request for another member, or once more
	}
	m.campaign = r.Term
	j.votes(m, m.id, r.Term)
	if r.Term == m.term {
		j.comparesWithLog(m, r)
	}
}

// votes judges a vote, also that of a candidate for itself.
func (j *Checker) votes(m *member, candidate, term int) {
	earlier, ok := m.votes[term]
	m.votes[term] = vote{candidate, j.now}
	if !ok || earlier.candidate == candidate {
		return
	}
	first := step(earlier.at, m.id, "votes for member %d in term %d", earlier.candidate, term)
	second := step(j.now, m.id, "votes for member %d in the same term", candidate)
	switch {
	case m.restart > earlier.at:
		j.differ(VoteNotSaved, "A member has voted twice in one term.", first, step(m.restart, m.id, "restarts with what it has saved"), second)
	case earlier.candidate == m.id:
		j.hint(CandidateVotes, "A candidate has given its vote to another one.", step(earlier.at, m.id, "becomes a candidate in term %d, and votes for itself", term), second)
	default:
		j.differ(VotesTwice, "A member has voted twice in one term.", first, second)
	}
}

// voted judges a member that has granted its vote.
func (j *Checker) voted(m *member, candidate int, r *message.Message) {
	if r.Term < m.term {
		j.differ(OldTermAccepted, "A member has voted in a term that was over for it.",
			step(j.now, m.id, "votes for member %d in term %d, although it knows term %d", candidate, r.Term, m.term))
	}
	last, ok := j.last(m)
	if ok && (r.EntryTerm < last.term || r.EntryTerm == last.term && r.Index < last.index) {
		had := step(m.log.entries[last.index].at, m.id, "has entry %d of term %d", last.index, last.term)
		vote := step(j.now, m.id, "votes for member %d, whose %s", candidate, r.LastEntry())
		switch {
		case m.restart > had.At && j.differs(LogNotSaved):
			j.differ(LogNotSaved, "A member has forgotten entries.", had, step(m.restart, m.id, "restarts with what it has saved"), vote)
		case m.log.cut > had.At && r.Index >= m.log.cutAt && r.EntryTerm == last.term:
			j.differ(TruncateAlways, "A member has deleted entries that nothing contradicted.", had, j.cuts(m), vote)
		default:
			j.differ(LogsNotCompared, "A member has voted for a candidate whose log is behind its own.", had, vote)
		}
	}
	j.votes(m, candidate, r.Term)
}

// leads judges a member that acts as a leader.
func (j *Checker) leads(m *member, term int) {
	j.showsTerm(m, term)
	if term == m.term && !m.leader {
		m.leader = true
		j.elected(m, term)
	}
	if other, ok := j.leaders[term]; ok && other != m.id {
		j.fail("ElectionSafety", sentence("Members %d and %d have both led term %d.", other, m.id, term))
	}
	j.leaders[term] = m.id
}

// Claims judges a member that says that it leads.
func (j *Checker) Claims(id, term int) {
	if other, ok := j.leaders[term]; ok && other != id {
		j.fail("ElectionSafety", sentence("Members %d and %d have both led term %d.", other, id, term))
	}
	j.leaders[term] = id
}

// elected judges a new leader: a majority must have voted for it in its term.
func (j *Checker) elected(m *member, term int) {
	if got := len(m.granted[term]); j.voting && got+1 <= len(j.members)/2 {
		steps := append([]trace.Step{step(m.votes[term].at, m.id, "becomes a candidate in term %d", term)}, j.oldVote(m, term)...)
		steps = append(steps, step(j.now, m.id, "leads term %d, but only %d of %d members have voted for it in this term", term, got+1, len(j.members)))
		j.differ(OldVotes, "A member leads without the votes of a majority.", steps...)
	}
}

// oldVote returns a step about the last vote of an earlier term: it is probably what was counted.
func (j *Checker) oldVote(m *member, term int) []trace.Step {
	for t := term - 1; t > 0; t-- {
		for id := range j.members {
			if m.granted[t][id] {
				return []trace.Step{step(j.now, m.id, "has got the vote of member %d for term %d, which is over", id, t)}
			}
		}
	}
	return nil
}

// answersTerm judges the term that a member gives as its own in a reply.
func (j *Checker) answersTerm(m *member, r, reply *message.Message) {
	if reply.Term == 0 || reply.Term < m.term && reply.Term == r.Term && !reply.OK {
		return // it isn't there, or it may only repeat the term of the request
	}
	if reply.Term < m.term && m.term > m.before {
		j.differ(TermGoesBack, "The term of a member has gone back.", step(j.now, m.id, "was in term %d, and is in term %d now", m.term, reply.Term))
	}
	j.showsTerm(m, reply.Term)
}

// showsTerm judges the term that a member gives as its own in a request.
func (j *Checker) showsTerm(m *member, term int) {
	if term < m.term { // within one life, that is only an old message sent again
		if term < m.before {
			j.differ(TermNotSaved, "A member has forgotten its term.",
				step(m.restart, m.id, "restarts; it had been in term %d", m.before),
				step(j.now, m.id, "is in term %d", term))
		}
		return
	}
	if term > m.term {
		m.term, m.leader = term, false
	}
}

// cuts is the step that has made a member cut its log.
func (j *Checker) cuts(m *member) trace.Step {
	return step(m.log.cut, m.id, "gets AppendEntries that end at entry %d, such as a heartbeat or an old message", m.log.cutAt)
}

// comparesWithLog judges what a candidate says about its last entry.
func (j *Checker) comparesWithLog(m *member, r *message.Message) {
	l := &m.log
	last, ok := j.last(m)
	if !ok || r.EntryTerm > last.term || r.EntryTerm == last.term && r.Index >= last.index {
		return
	}
	accepted := l.entries[last.index].at
	had := step(accepted, m.id, "has entry %d of term %d", last.index, last.term)
	now := step(j.now, m.id, "says that its %s", r.LastEntry())
	switch {
	case last.index == l.base:
		had.Text = sentence("has a snapshot of entries up to %d", last.index)
		j.differ(SnapshotIndex, "The log of a member ends before its snapshot does.", had, now)
	case l.cut > accepted && l.cutAt == r.Index:
		j.differ(TruncateAlways, "A member has deleted entries that nothing contradicted.", had, j.cuts(m), now)
	case m.restart > accepted:
		j.differ(LogNotSaved, "A member has forgotten entries.", had, step(m.restart, m.id, "restarts with what it has saved"), now)
	case l.base != none:
		j.differ(SnapshotIndex, "A member has lost entries of its log since it deleted those in its snapshot.", had, now)
	default:
		j.differ(EntriesLost, "A member has lost entries of its log.", had, now)
	}
	l.truncate(r.Index + 1)
}

// last returns the last entry that a member must have. It isn't known if that is the end of a snapshot that may still be on its way.
func (j *Checker) last(m *member) (p position, known bool) {
	l := &m.log
	return position{l.last, l.entries[l.last].Term}, j.knows(m) && (l.last > l.base || l.last != none && l.last < m.next)
}
