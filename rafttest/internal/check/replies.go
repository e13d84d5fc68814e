package check

import (
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// RequestArrived records that member id starts to handle request r.
func (c *Checker) RequestArrived(id int, r *message.Message) {
	c.members[id].pendingRequests[r] = c.now.at
	c.lastActivity = c.now.at
}

// RequestAborted records that member id will not reply to request r, although r may already have changed its log and
// commit index.
func (c *Checker) RequestAborted(id int, r *message.Message) {
	m := c.members[id]
	delete(m.pendingRequests, r)
	m.commit = max(m.commit, min(r.Commit, r.Index+len(r.Entries))) // r may have been current when it arrived
	if r.Term < m.term || m.leader {
		// A leader, or a member in a later term, is assumed not to have changed its log for r.
		return
	}

	switch r.Class {
	case trace.AppendEntries, trace.Heartbeat:
		if len(r.Entries) > 0 {
			m.log.markUnknown(r.Index + 1)
			m.log.maybeLast = max(m.log.maybeLast, r.Index+len(r.Entries))
		}
	case trace.InstallSnapshot:
		// The snapshot may have replaced the whole log.
		m.log.markUnknown(0)
		m.commit = max(m.commit, r.Index)
	case trace.RequestVote, trace.OtherRPC:
	}
}

// RequestHandled checks the reply of member id to request r from member senderID. saved is true if the replying
// member's persisted state has changed since r arrived.
func (c *Checker) RequestHandled(id, senderID int, r, reply *message.Message, saved bool) {
	m := c.begin(id, trace.ReplySent)
	c.uncertain = m.pendingRequests[r] < c.now.at // the member may have changed since it computed the reply
	delete(m.pendingRequests, r)
	if !r.Readable {
		return
	}
	if !reply.Readable {
		c.logsUnreadable = c.logsUnreadable || r.Class != trace.RequestVote
		return
	}

	if saved && r.Class == trace.Heartbeat && r.Term == m.term {
		m.heartbeatSaved = c.now.at
	}
	c.checkReplyTerm(m, r, reply)
	isAppend := r.Class == trace.AppendEntries || r.Class == trace.Heartbeat
	switch {
	case r.Class == trace.RequestVote && reply.OK:
		c.checkVoteGranted(m, senderID, r, saved)
	case r.Class == trace.RequestVote:
		c.checkVoteRefused(m, senderID, r)
	case r.Class == trace.InstallSnapshot && r.Term >= max(m.term, reply.Term) && !c.hasApplied(m, r.Index):
		m.log.installSnapshot(r.Index, r.EntryTerm, c.now)
		m.commit = max(m.commit, r.Index)
	case !isAppend:
	case reply.LogSkipped:
		// The member has not compared r with its log, as etcd's raft does for heartbeats. Only its commit index moves.
		m.commit = max(m.commit, r.Commit)
	case reply.OK:
		c.checkAppendAccepted(m, senderID, r, saved)
	default:
		c.checkAppendRejected(m, r, reply)
	}

	// Remember since when m has rejected the same position, to explain a follower that is stuck.
	if isAppend && r.Term >= m.term {
		m.lastAppend = exchange{c.now, *r, senderID}
		old := &m.rejection.request
		if reply.OK {
			m.rejection = exchange{}
		} else if old.Index != r.Index || old.Term != r.Term {
			m.rejection = m.lastAppend
		}
	}
	if reply.OK && r.Term > m.term {
		m.term, m.leader = r.Term, false
	}
}

// checkVoteGranted checks that m was allowed to grant candidate's RequestVote r, and has persisted the vote. saved is
// set if m wrote to disk before replying.
func (c *Checker) checkVoteGranted(m *memberModel, candidate int, r *message.Message, saved bool) {
	c.votesReadable = true // the format of this Raft's replies is understood, so votes can be counted
	earlier, again := m.votes[r.Term]
	if again && earlier.candidate == candidate {
		return // the same reply as before needs no new comparison
	}

	c.checkVoteAllowed(m, candidate, r)
	c.checkSingleVote(m, candidate, r.Term)
	if !again && !saved {
		c.hint(VoteNotSaved, electionScope(r.Term), "A member has voted without saving its vote.",
			c.now.step("votes for member %d in term %d, and has not written that to its disk", candidate, r.Term))
	}
}

// checkAppendAccepted checks that m was allowed to accept the AppendEntries r from leaderID, and updates the model of
// m's log. saved is true if m wrote to disk before replying.
func (c *Checker) checkAppendAccepted(m *memberModel, leaderID int, r *message.Message, saved bool) {
	if r.Term < m.term {
		c.deviate(OldTermAccepted, termScope(r.Term, m.term), "A member has accepted a request of a stale term.",
			c.now.step("accepts AppendEntries of term %d from member %d, although it knows term %d",
				r.Term, leaderID, m.term))
		return
	}

	unverified := entryScope(min(m.commit+1, r.Index), r.Index+len(r.Entries))
	switch e, ok := m.log.entries[r.Index]; {
	case !c.logIsKnown(m) || r.Index <= m.log.snapshotIndex || r.EntryTerm <= 0:
		// The preceding entry can't be compared: the model is unreliable, it is compacted, or r gives no term for it.
	case m.log.mayContain(position{r.Index, r.EntryTerm}):
		// The logs match.
	case len(r.Entries) == 0: // harmless if the leader draws no conclusion from the reply
		unverified.terms = between(r.Term, r.Term)
		c.hint(HeartbeatNotCompared, unverified, "A member has accepted a heartbeat that does not match its log.",
			c.now.step("accepts a heartbeat of member %d that follows entry %d of term %d, which it does not have",
				leaderID, r.Index, r.EntryTerm))
	case ok:
		c.deviate(PreviousNotCompared, unverified, "A member has accepted entries that don't match its log.",
			e.storedStep(r.Index),
			c.now.step("accepts entries of member %d that follow entry %d of term %d", leaderID, r.Index, r.EntryTerm))
	}
	if !c.logsUnreadable {
		c.checkLogMatching(r, "accepts")
	}

	before := m.log.writeCount
	lastNew := m.log.appendEntries(r, c.now)
	m.commit = max(m.commit, min(r.Commit, lastNew))
	// An entry beyond lastNew may be committed too if it is of r's term, because only this leader can have sent it.
	if last := min(r.Commit, m.log.last); m.log.entries[last].Term == r.Term {
		m.commit = max(m.commit, last)
	}
	if m.log.writeCount > before && !saved && c.logIsKnown(m) {
		c.hint(LogNotSaved, entryScope(r.Index+1, m.log.last), "A member has accepted entries without saving them.",
			c.now.step("accepts entries up to %d from member %d, and has not written them to its disk",
				r.Index+len(r.Entries), leaderID))
	}
}

// checkAppendRejected updates the model of m, which has rejected the AppendEntries r. If r should have matched m's
// log, m has probably lost entries.
func (c *Checker) checkAppendRejected(m *memberModel, r, reply *message.Message) {
	// A compacted entry, a short log and a stale term are valid reasons to reject.
	if r.Index <= m.log.snapshotIndex || r.Index > m.log.last || r.Term < max(m.term, reply.Term) {
		return
	}
	e, ok := m.log.entries[r.Index]
	if !ok || e.Term != r.EntryTerm {
		m.log.truncate(r.Index) // the member may delete conflicting entries
		return
	}
	m.commit = max(m.commit, min(r.Commit, r.Index)) // some followers commit even though they reject the request

	had := e.storedStep(r.Index)
	rejects := c.now.step("rejects entries that follow entry %d of term %d", r.Index, r.EntryTerm)
	s := scope{terms: between(r.Term, r.Term), entries: between(r.Index, m.log.last)}
	switch {
	case m.restart.at > e.at:
		c.hint(LogNotSaved, s, "A member has forgotten entries.", had, m.restartStep(), rejects)
	case m.log.shortAppend.at > e.at && m.log.shortAppendEnd < r.Index && r.Index >= m.commit:
		c.hint(TruncateAlways, s, "A member has deleted entries without a conflict.", had, m.truncationStep(), rejects)
	case len(r.Entries) > 0 && !c.hasApplied(m, r.Index) && !e.writtenAsLeader:
		c.hint(EntriesLost, s, "A member lacks entries that it has acknowledged.",
			e.step("acknowledges entry %d of term %d", r.Index, e.Term), rejects)
		m.log.maybeLast = max(m.log.maybeLast, m.log.last)
		m.log.markUnknown(0) // its acknowledgments are unreliable, so they must not make a later vote look wrong
	}
}

// ReplyArrived records that member id has received the reply to the request r that it sent to peerID.
func (c *Checker) ReplyArrived(id, peerID int, r, reply *message.Message) {
	if !r.Readable {
		return
	}
	m := c.begin(id, trace.ReplyArrived)
	switch {
	case !reply.OK:
	case r.Class == trace.RequestVote:
		m.votesReceived = append(m.votesReceived, receivedVote{c.now, peerID, r.Term})
	case m.leader:
		// With this acknowledgment, the leader may have advanced its commit index.
		m.commit = c.maxCommittable(m)
	}
}
