package raft

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/internal/property"
)

// Violation describes a violated invariant of one Raft node. Its cause is a real bug, or one injected through Rules.
type Violation struct {
	// Number and Name identify the violated invariant. Comments in this package cite it by number, as in "invariant
	// 4". It is 0 for a check outside this package.
	Number int
	Name   string
	// Detail explains how the invariant is violated.
	Detail string
}

func (v *Violation) Error() string {
	if v.Number == 0 {
		return v.Detail
	}
	return fmt.Sprintf("raft: invariant %d, %s: %s", v.Number, v.Name, v.Detail)
}

// invariantState is a copy of a node's term, vote, role, log end and commit index, kept to detect illegal changes.
type invariantState struct {
	term   Term
	vote   ID
	role   Role
	last   Position
	commit Index
}

// invariantState captures the term, vote, role, log end and commit index, to check later how a step changed them.
func (n *Node) invariantState() invariantState {
	return invariantState{n.term, n.vote, n.role, n.log.last, n.commit}
}

// checkInvariants checks the invariants of one member and returns the first that does not hold.
//
//  1. MonotonicTerm: the term never decreases.
//  2. CommitInLog: delivered ≤ commit ≤ last, and commit never decreases.
//  3. OneVote: a vote does not change within a term (§5.2).
//  4. DurableInLog: the durable entries are in the log.
//  5. ProgressInLog: match < next, and match is in the leader's log.
//  6. LeaderAppendOnly: a leader never removes entries of its log (Figure 3).
//  7. RoleFitsVote: candidates and leaders voted for themselves, and no entry has a
//     higher term than the member.
//  8. CommittedIsKept: no leader tried to remove a committed entry.
//  9. PromisesWait: no message is sent before the record of its term is durable. (A step
//     that replies and then campaigns sends the reply in the previous term.)
//  10. ConfigurationsInOrder: their indices ascend, and none is after the end of the log.
//  11. CompactedIsApplied: base ≤ snapshot ≤ delivered.
//  12. PieceInSnapshot: no more of a snapshot was received or sent than its size.
//  13. BytesCounted: the bytes that are uncommitted or in flight are never negative, and
//     0 if there are no such entries.
//  14. LostNeverLeads: a member that has lost entries is neither candidate nor leader.
func (n *Node) checkInvariants() *Violation {
	before := n.previous
	n.previous = n.invariantState()
	last := n.log.last
	sameTerm := n.term == before.term
	stillLeads := sameTerm && n.role == Leader && before.role == Leader
	lacksOwnVote := n.role >= Candidate && n.vote != n.config.ID

	switch {
	case n.term < before.term:
		return newViolation(1, property.MonotonicTerm, "term %d after %d", n.term, before.term)
	case n.delivered > n.commit || n.commit > last.Index || n.commit < before.commit:
		return newViolation(2, property.CommitInLog, "delivered %d, commit %d after %d, last %d",
			n.delivered, n.commit, before.commit, last.Index)
	case sameTerm && before.vote != 0 && n.vote != before.vote:
		return newViolation(3, property.OneVote, "voted for %d, then for %d in term %d", before.vote, n.vote, n.term)
	case n.log.durable > last.Index:
		return newViolation(4, property.DurableInLog, "durable %d, last %d", n.log.durable, last.Index)
	case stillLeads && !n.hasOrCompacted(before.last):
		return newViolation(6, property.LeaderAppendOnly, "%v is gone from the leader's log", before.last)
	case lacksOwnVote || last.Term > n.term:
		return newViolation(7, property.RoleFitsVote, "%v in term %d with vote for %d and last %v",
			n.role, n.term, n.vote, last)
	case n.committedConflict != 0:
		return newViolation(8, property.CommittedIsKept, "asked to replace entry %d, though %d is committed",
			n.committedConflict, n.commit)
	case n.log.base.Index > n.snapshot.Last.Index || n.snapshot.Last.Index > n.delivered:
		return newViolation(11, property.CompactedIsApplied, "base %d, snapshot %d, delivered %d",
			n.log.base.Index, n.snapshot.Last.Index, n.delivered)
	case n.incoming.offset > n.incoming.snapshot.Size:
		return newViolation(12, property.PieceInSnapshot, "received %d of %d bytes",
			n.incoming.offset, n.incoming.snapshot.Size)
	case n.role >= Candidate && n.hasLostEntries():
		return newViolation(14, property.LostNeverLeads, "%v, but its log up to %v was lost", n.role, n.lost)
	}

	return cmp.Or(n.checkConfigurations(), n.checkFollowers(), n.checkSends())
}

// hasOrCompacted reports whether the entry at p is in the log or was compacted.
func (n *Node) hasOrCompacted(p Position) bool {
	return p.Index < n.log.base.Index || n.log.contains(p)
}

// checkConfigurations checks that the indexes of membership changes ascend and lie within the log (invariant 10).
func (n *Node) checkConfigurations() *Violation {
	last := n.log.last.Index
	for k := range n.configurations {
		i := n.configurations[k].index
		outOfOrder := k > 0 && i <= n.configurations[k-1].index
		if i > last || outOfOrder {
			return newViolation(10, property.ConfigurationsInOrder,
				"configuration %d is at index %d, last %d", k, i, last)
		}
	}
	return nil
}

// checkFollowers checks a leader's per-follower progress and byte counts (invariants 5, 12 and 13).
func (n *Node) checkFollowers() *Violation {
	last := n.log.last.Index
	for i := range n.lead.progress {
		p := &n.lead.progress[i]
		hasBytesWithoutMessages := len(p.inflight) == 0 && p.inflightBytes != 0
		switch {
		case p.match >= p.next || p.match > last:
			return newViolation(5, property.ProgressInLog, "member %d: match %d, next %d, last %d",
				p.id, p.match, p.next, last)
		case p.offset > p.pendingSnapshot.Size:
			return newViolation(12, property.PieceInSnapshot, "sent %d of %d bytes to member %d",
				p.offset, p.pendingSnapshot.Size, p.id)
		case p.inflightBytes < 0 || hasBytesWithoutMessages:
			return newViolation(13, property.BytesCounted, "%d bytes in %d messages to %d",
				p.inflightBytes, len(p.inflight), p.id)
		}
	}

	hasBytesWithoutEntries := n.lead.uncommitted > 0 && n.commit == last
	if n.lead.uncommitted < 0 || hasBytesWithoutEntries {
		return newViolation(13, property.BytesCounted, "%d bytes are uncommitted, commit %d, last %d",
			n.lead.uncommitted, n.commit, last)
	}
	return nil
}

// checkSends checks that no outgoing message can leave before its term is durable (invariant 9).
func (n *Node) checkSends() *Violation {
	if n.durableWrite >= n.termWrite {
		return nil
	}

	for i := range n.out.Sends {
		s := &n.out.Sends[i]
		if s.After < n.termWrite && s.Message.MessageTerm() >= n.term && !isPreVoteForNextTerm(s.Message) {
			return newViolation(9, property.PromisesWait, "%T waits for write %d, its term for %d",
				s.Message, s.After, n.termWrite)
		}
	}
	return nil
}

// isPreVoteForNextTerm reports whether m carries a term that its sender has not entered, and so need not have
// persisted.
func isPreVoteForNextTerm(m Message) bool {
	switch m := m.(type) {
	case *RequestPreVote:
		return true
	case *RequestPreVoteReply:
		return m.Granted
	}
	return false
}

// newViolation returns a Violation of the invariant with the given number and name; checkInvariants lists them.
func newViolation(number int, name, format string, args ...any) *Violation {
	return &Violation{number, name, fmt.Sprintf(format, args...)}
}
