package raft

import (
	"cmp"
	"slices"
	"sort"
)

// propose appends commands and sends them together if this member leads (Figure 2, Leaders), and otherwise forwards
// them to the leader.
func (n *Node) propose(proposals ...Propose) {
	last := n.log.last.Index
	for _, p := range proposals {
		switch {
		case !n.isLocalRequest(p.Request):
			n.ignore(Malformed)
		case n.role == Leader || n.config.Rules.FollowerAppends(n.leader): // the latter only with an injected bug
			if n.mayAppend(p.Request, len(p.Data)) {
				n.stageEntry(Entry{Request: p.Request, Data: p.Data})
			}
		case n.mayForward(p.Request):
			n.forward(p)
		}
	}

	if n.log.last.Index > last {
		n.writeStaged(last + 1)
		n.replicateAll()
	}
}

// isLocalRequest reports whether request was issued by this member since its last restart.
func (n *Node) isLocalRequest(request RequestID) bool {
	return request.Member == n.config.ID && request.Incarnation == n.incarnation
}

// mayAppend reports whether the leader can accept a proposal of payloadBytes. It refuses the request and returns false
// during a leadership transfer, or if too much data is uncommitted.
func (n *Node) mayAppend(request RequestID, payloadBytes int) bool {
	switch {
	case n.lead.transfer.to != 0:
		n.refuse(request, Transferring)
	case !n.fitsUncommitted(payloadBytes):
		n.refuse(request, TooMuchUncommitted)
	default:
		return true
	}
	return false
}

// fitsUncommitted reports whether a proposal of payloadBytes stays within Config.MaxUncommittedBytes. Any size fits if
// nothing is uncommitted. A term's first entry always fits too, because earlier entries can't commit without it.
func (n *Node) fitsUncommitted(payloadBytes int) bool {
	return n.lead.uncommitted == 0 || n.log.last.Term < n.term ||
		n.lead.uncommitted+payloadBytes <= n.config.MaxUncommittedBytes
}

// forward sends a client's proposal to the leader.
func (n *Node) forward(in Propose) {
	m := &ForwardProposal{Term: n.term, Leader: n.leader, Request: in.Request, Data: in.Data, Number: n.numForwarded}
	n.numForwarded++
	n.send(n.leader, m)
}

// mayForward reports whether the request can be forwarded to a leader, and refuses the request if not.
func (n *Node) mayForward(request RequestID) bool {
	switch {
	case n.leader == 0:
		n.refuse(request, NoLeader)
	case !n.config.Options.Forward:
		n.refuse(request, NotLeader)
	default:
		return true
	}
	return false
}

// refuse reports in Output.Refused that request will never take effect.
func (n *Node) refuse(request RequestID, reason RefusalReason) {
	n.out.Refused = append(n.out.Refused, Refusal{request, reason, n.leader})
}

// handleForwardProposal accepts a proposal from a follower once, and only in the term that it
// names. Otherwise a duplicated or delayed message would apply the command twice.
func (n *Node) handleForwardProposal(from ID, m *ForwardProposal) {
	switch {
	case from != m.Request.Member || m.Number > uint64(maxIndex):
		n.ignore(Malformed)
	case n.role != Leader || m.Term != n.term || m.Leader != n.config.ID:
		n.ignore(Stale)
	case !n.forwards.markSeen(from, m.Request.Incarnation, m.Number):
		n.ignore(Duplicate)
	case n.lead.transfer.to != 0 || !n.fitsUncommitted(len(m.Data)):
		// Drop the proposal. The forwarding member fails the request once it applies an entry of a later term.
	default:
		n.appendAsLeader(Entry{Request: m.Request, Data: m.Data})
		n.replicateAll()
	}
}

// forwardTracker records which forwarded proposals a leader has accepted in its term.
type forwardTracker []seenProposals

// seenProposals is the set of ForwardProposal.Numbers received from one incarnation of a follower, for deduplication:
// every number below next, except for the ranges in gaps.
type seenProposals struct {
	member      ID
	incarnation Incarnation
	next        uint64
	// gaps lists, in ascending order, the ranges of proposal numbers that are missing although a higher one has
	// arrived.
	gaps []gap
}

// gap is a range [from, to) of ForwardProposal.Numbers that have not arrived, because of reordering or loss.
type gap struct{ from, to uint64 }

// maxGaps bounds how many ranges of missing forwarded proposals a leader remembers per follower, since a lost message
// never arrives. Beyond it, the oldest range is forgotten and its proposals are dropped as duplicates.
const maxGaps = 1 << 14

// markSeen records the forwarded proposal with the given number, and reports whether it is new. It returns false for a
// proposal from before member's last restart, for which no client waits any more.
func (f *forwardTracker) markSeen(member ID, incarnation Incarnation, number uint64) bool {
	i, known := slices.BinarySearchFunc(*f, member, func(s seenProposals, m ID) int { return cmp.Compare(s.member, m) })
	if !known {
		*f = slices.Insert(*f, i, seenProposals{member: member})
	}

	seen := &(*f)[i]
	if incarnation > seen.incarnation {
		*seen = seenProposals{member: member, incarnation: incarnation}
	}
	return incarnation == seen.incarnation && seen.add(number)
}

// has reports whether member has forwarded a proposal to this leader.
func (f *forwardTracker) has(member ID) bool {
	return slices.ContainsFunc(*f, func(seen seenProposals) bool { return seen.member == member })
}

// add inserts a forwarded proposal's number, and reports whether the number is new.
func (seen *seenProposals) add(number uint64) bool {
	if number >= seen.next {
		// Add all numbers up to this one as a gap. The code below takes this one out again.
		seen.gaps = append(seen.gaps, gap{seen.next, number + 1})
		seen.next = number + 1
	}

	i := sort.Search(len(seen.gaps), func(i int) bool { return number < seen.gaps[i].to })
	if i == len(seen.gaps) || number < seen.gaps[i].from {
		return false
	}

	// Split the gap around number.
	rest := []gap{{seen.gaps[i].from, number}, {number + 1, seen.gaps[i].to}}
	rest = slices.DeleteFunc(rest, func(g gap) bool { return g.from == g.to })
	seen.gaps = slices.Replace(seen.gaps, i, i+1, rest...)

	if len(seen.gaps) > maxGaps {
		seen.gaps = seen.gaps[1:]
	}
	return true
}
