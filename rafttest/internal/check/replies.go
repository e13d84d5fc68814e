package check

import (
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// RequestArrived notes that a member begins to handle a request.
func (j *Checker) RequestArrived(id int, r *message.Message) {
	m := j.members[id]
	m.heard = max(m.heard, r.Term)
	m.asked[r] = j.now
}

// Unanswered notes that no reply will tell what a member has done with a request: it may have changed its log, and applied entries.
func (j *Checker) Unanswered(id int, r *message.Message) {
	m := j.members[id]
	delete(m.asked, r)
	if r.Term < m.term || m.leader {
		return
	}
	switch r.Class {
	case trace.AppendEntries, trace.Heartbeat:
		if len(r.Entries) > 0 {
			m.log.forget(r.Index + 1)
		}
		m.commit = max(m.commit, min(r.Commit, r.Index+len(r.Entries)))
	case trace.InstallSnapshot:
		m.log.forget(0)
		m.commit = max(m.commit, r.Index)
	case trace.RequestVote, trace.OtherRPC:
	}
}

// Handled judges how a member has answered a request. saved reports whether it has written anything to its disk since the request arrived.
func (j *Checker) Handled(id, from int, r, reply *message.Message, saved bool) {
	m := j.members[id]
	j.late = m.asked[r] < j.now
	defer func() { j.late = false }()
	delete(m.asked, r)
	if !r.Readable {
		return
	}
	j.align(r)
	if !reply.Readable {
		j.blind = j.blind || r.Class != trace.RequestVote
		return
	}
	j.answersTerm(m, r, reply)
	switch {
	case r.Class == trace.RequestVote && reply.OK:
		j.grants(m, from, r, saved)
	case r.Class == trace.InstallSnapshot && r.Term >= max(m.term, reply.Term) && !m.applied(r.Index):
		m.log.install(r.Index, r.EntryTerm, j.now)
		m.commit = max(m.commit, r.Index)
	case r.Class != trace.AppendEntries && r.Class != trace.Heartbeat:
	case reply.OK:
		j.accepts(m, from, r, saved)
	default:
		j.refuses(m, r, reply)
	}
	if reply.OK && r.Term > m.term {
		m.term, m.leader = r.Term, false
	}
}

// grants judges a member that grants its vote.
func (j *Checker) grants(m *member, candidate int, r *message.Message, saved bool) {
	j.voting = true
	_, again := m.votes[r.Term]
	j.voted(m, candidate, r)
	if !again && !saved {
		j.hint(VoteNotSaved, "A member has voted without saving its vote.",
			step(j.now, m.id, "votes for member %d in term %d, and has not written that to its disk", candidate, r.Term))
	}
}

// accepts judges a member that accepts entries or a heartbeat.
func (j *Checker) accepts(m *member, from int, r *message.Message, saved bool) {
	if r.Term < m.term {
		j.differ(OldTermAccepted, "A member has obeyed a leader whose term was over.",
			step(j.now, m.id, "accepts AppendEntries of term %d from member %d, although it knows term %d", r.Term, from, m.term))
		return
	}
	if e, ok := m.log.entries[r.Index]; ok && j.knows(m) && r.Index > m.log.base && r.Index <= m.log.last && e.Term != r.EntryTerm && len(r.Entries) > 0 {
		j.differ(PreviousNotCompared, "A member has accepted entries that don't fit its log.",
			step(e.at, m.id, "has entry %d of term %d", r.Index, e.Term),
			step(j.now, from, "sends entries that follow entry %d of term %d", r.Index, r.EntryTerm),
			step(j.now, m.id, "accepts them"))
	}
	before := m.log.changes
	m.commit = max(m.commit, min(r.Commit, m.log.appendEntries(r, j.now)))
	if m.log.changes > before && !saved && j.knows(m) {
		j.hint(LogNotSaved, "A member has accepted entries without saving them.",
			step(j.now, m.id, "accepts entries up to %d from member %d, and has not written them to its disk", r.Index+len(r.Entries), from))
	}
}

// refuses judges a member that refuses entries although its log has the one before them.
func (j *Checker) refuses(m *member, r, reply *message.Message) {
	if r.Index <= m.log.base || r.Index > m.log.last || r.Term < max(m.term, reply.Term) {
		return
	}
	e, ok := m.log.entries[r.Index]
	if !ok || e.Term != r.EntryTerm {
		m.log.truncate(r.Index) // it may delete entries that the leader doesn't have
		return
	}
	m.commit = max(m.commit, min(r.Commit, r.Index)) // some followers obey a heartbeat, and yet don't call that a success
	if m.restart > e.at {
		j.hint(LogNotSaved, "A member has forgotten entries.",
			step(e.at, m.id, "has entry %d of term %d", r.Index, e.Term),
			step(m.restart, m.id, "restarts with what it has saved"),
			step(j.now, m.id, "refuses entries that follow entry %d of term %d", r.Index, r.EntryTerm))
	}
}

// ReplyArrived notes a reply at the member that has sent the request.
func (j *Checker) ReplyArrived(id, from int, r, reply *message.Message) {
	if !r.Readable {
		return
	}
	m := j.members[id]
	switch {
	case !reply.OK:
	case r.Class == trace.RequestVote:
		if m.granted[r.Term] == nil {
			m.granted[r.Term] = map[int]bool{}
		}
		m.granted[r.Term][from] = true
	case m.leader:
		m.commit = j.mayCommit(m)
	}
}
