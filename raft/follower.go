package raft

import (
	"fmt"
	"slices"
)

// recordLeaderContact becomes a follower of leader in term, and resets the election timer (§5.2).
func (n *Node) recordLeaderContact(term Term, leader ID) {
	if n.term != term || n.leader != leader || n.role != Follower {
		n.becomeFollower(term, leader)
	}
	n.election.lastLeaderContact = n.now
	n.resetElectionTimer()
}

// handleAppendEntries implements Figure 2, AppendEntries RPC, receiver.
func (n *Node) handleAppendEntries(from ID, m *AppendEntries) {
	rules := &n.config.Rules

	// AppendEntries 1: reject an earlier term. The reply tells a deposed leader the current one (§5.1).
	if m.Term < n.term {
		n.ignore(Stale)
		if rules.RepliesToStaleTerm() {
			n.send(from, &AppendEntriesReply{Term: n.term, Prev: m.Prev.Index, ReplyHeader: n.staleReplyHeader()})
		}
		return
	}

	// The sender leads the current term, so this member can't (Election Safety), and a candidate gives up (§5.2).
	if n.role == Leader || !m.wellFormed() {
		n.ignore(Malformed)
		return
	}
	n.recordLeaderContact(m.Term, from)

	// AppendEntries 2: reject unless the log contains the entry before the new ones (§5.3).
	if m.Prev.Index < n.log.base.Index {
		// That entry was compacted and can't be compared. But committed entries match the leader's (§5.4.3).
		n.acknowledge(from, m, n.commit)
		return
	}
	if term, exists := n.log.term(m.Prev.Index); !exists || !rules.PrevMatches(term, m.Prev.Term) {
		n.send(from, &AppendEntriesReply{
			Term: n.term, Prev: m.Prev.Index, Conflict: n.log.conflictHint(m.Prev.Index),
			ReplyHeader: n.replyHeader(m.Round, m.Sent),
		})
		return
	}

	// AppendEntries 3 and 4: remove conflicting entries, and append the new ones.
	if len(m.Entries) > 0 && !n.mergeEntries(m.Entries) {
		return
	}
	verified := m.Prev.Index + Index(len(m.Entries))
	if verified < n.log.last.Index && rules.TruncatesAfterAppend(len(m.Entries)) {
		n.truncate(verified) // only with an injected bug
	}

	// AppendEntries 5. Entries after verified may differ from the leader's: neither commit nor acknowledge them.
	last := n.log.last.Index
	n.commitTo(min(rules.CommitBound(m.Commit, m.Prev.Index, verified, last), last))
	n.acknowledge(from, m, rules.AckIndex(m.Prev.Index, verified, last))
}

// commitTo raises a follower's commit index to i, if i is higher (Figure 2, AppendEntries 5).
func (n *Node) commitTo(i Index) {
	if i > n.commit {
		n.commit = i
		n.refreshMembers()
	}
}

// acknowledge replies to m that the log matches up to matchIndex, once those entries are durable. A heartbeat gets an
// immediate reply, capped at the durable index, so that a slow disk does not look like a failed member.
func (n *Node) acknowledge(leaderID ID, m *AppendEntries, matchIndex Index) {
	if len(m.Entries) == 0 {
		matchIndex = min(matchIndex, n.log.durable)
	}
	if last := n.log.last.Index; matchIndex > last { // only with a wrong Rules.AckIndex
		panic(fmt.Sprintf("it acknowledges index %d, but its log ends at %d", matchIndex, last))
	}

	reply := n.replies.alloc()
	reply.Term = n.term
	reply.Success = true
	reply.Prev = m.Prev.Index
	reply.Match = matchIndex
	reply.ReplyHeader = n.replyHeader(m.Round, m.Sent)
	n.sendAfter(leaderID, reply, n.log.writeCovering(matchIndex))
}

// wellFormed reports whether the entries continue Prev without a gap and contain only valid configurations.
func (m *AppendEntries) wellFormed() bool {
	prev := m.Prev
	for i := range m.Entries {
		e := &m.Entries[i]
		if !e.canFollow(prev, m.Term) || e.validate() != nil {
			return false
		}
		prev = e.Position()
	}
	return true
}

// mergeEntries implements Figure 2, AppendEntries 3 and 4: remove conflicting entries, add new ones,
// and keep the rest. It returns false if that would remove a committed entry.
func (n *Node) mergeEntries(entries []Entry) bool {
	for i := range entries {
		e := &entries[i]
		term, exists := n.log.term(e.Index)
		if exists && !n.config.Rules.MustTruncate(term, e.Term) {
			// The log has this entry already. Truncating here would let a late message remove acknowledged entries.
			continue
		}

		// AppendEntries 3: the same index with another term is a conflict. Remove that entry and all after it (§5.3).
		if exists {
			if e.Index <= n.commit {
				if n.config.Rules.KeepsCommitted() {
					n.committedConflict = e.Index // Leader Completeness rules this out; see invariant 8
					return false
				}
				n.commit, n.delivered = e.Index-1, min(n.delivered, e.Index-1) // only with an injected bug
			}
			entries = n.withTail(entries)
			n.truncate(e.Index - 1)
		}

		// AppendEntries 4: this entry and all after it are new.
		n.log.append(entries[i:])
		n.writeEntries(entries[i:])
		n.trackConfigurations(entries[i:])
		return true
	}
	return true
}

// withTail returns entries unchanged, unless an injected bug disables Rules.ConflictRemovesTail. Then it appends the
// existing log entries after them, so that those survive the truncation.
func (n *Node) withTail(entries []Entry) []Entry {
	last := entries[len(entries)-1].Index
	if n.config.Rules.ConflictRemovesTail() || n.log.last.Index <= last {
		return entries
	}
	return slices.Concat(entries, n.log.between(last, n.log.last.Index))
}

// truncate removes the log entries after lastIndex.
func (n *Node) truncate(lastIndex Index) {
	n.log.truncate(lastIndex)
	n.write(Truncate{n.log.last})
	n.truncateConfigurations(lastIndex)
}
