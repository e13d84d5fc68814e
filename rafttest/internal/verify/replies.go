package verify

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

// RequestHandled checks the reply of member id to request r from member senderID.
func (c *Checker) RequestHandled(id, senderID int, r, reply *message.Message) {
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

	c.checkReplyTerm(m, r, reply)
	isAppend := r.Class == trace.AppendEntries || r.Class == trace.Heartbeat
	switch {
	case r.Class == trace.RequestVote && reply.OK:
		c.checkVoteGranted(m, senderID, r)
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
		c.checkAppendAccepted(m, senderID, r)
	default:
		c.observeRejection(m, r, reply)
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

// checkVoteGranted checks that m was allowed to grant candidate's RequestVote r.
func (c *Checker) checkVoteGranted(m *memberModel, candidate int, r *message.Message) {
	c.votesReadable = true // the format of this Raft's replies is understood, so votes can be counted
	if earlier, again := m.votes[r.Term]; again && earlier.candidate == candidate {
		return // the same reply as before needs no new comparison
	}

	c.checkVoteAllowed(m, candidate, r)
	c.checkSingleVote(m, candidate, r.Term)
}

// checkAppendAccepted checks that m was allowed to accept the AppendEntries r from leaderID, and updates the model of
// m's log.
func (c *Checker) checkAppendAccepted(m *memberModel, leaderID int, r *message.Message) {
	if r.Term < m.term {
		c.deviate(OldTermAccepted, termScope(r.Term, m.term), "A member has accepted a request of a stale term.",
			c.now.step("accepts AppendEntries of term %d from member %d, although it knows term %d",
				r.Term, leaderID, m.term))
		return
	}

	// A heartbeat may be accepted without a comparison, if the leader draws no conclusion from the reply.
	mustMatch := len(r.Entries) > 0 && r.Index > m.log.snapshotIndex && r.EntryTerm > 0
	if e, ok := m.log.entries[r.Index]; ok && mustMatch && e.Term != r.EntryTerm && c.logIsKnown(m) {
		c.deviate(MismatchAccepted, entryScope(min(m.commit+1, r.Index), r.Index+len(r.Entries)),
			"A member has accepted entries that don't match its log.", e.storedStep(r.Index),
			c.now.step("accepts entries of member %d that follow entry %d of term %d", leaderID, r.Index, r.EntryTerm))
	}
	if !c.logsUnreadable {
		c.checkLogMatching(r, "accepts")
	}

	lastNew := m.log.appendEntries(r, c.now)
	if confirmed := min(r.Commit, lastNew); confirmed >= m.commit {
		m.commit = confirmed
	} else {
		m.outdated = c.now.step("accepts AppendEntries that end at entry %d, with commit index %d", lastNew, r.Commit)
	}
	// An entry beyond lastNew may be committed too if it is of r's term, because only this leader can have sent it.
	if last := min(r.Commit, m.log.last); m.log.entries[last].Term == r.Term {
		m.commit = max(m.commit, last)
	}
}

// observeRejection updates the model of m, which has rejected the AppendEntries r.
func (c *Checker) observeRejection(m *memberModel, r, reply *message.Message) {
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
