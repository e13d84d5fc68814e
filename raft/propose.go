package raft

import (
	"cmp"
	"slices"
	"sort"
)

// propose appends a command if this member leads, and otherwise forwards it to the leader.
func (n *Node) propose(in Propose) {
	switch {
	case !n.isLocalRequest(in.Request):
		n.ignore(Malformed)
	case n.role == Leader || n.config.Rules.FollowerAppends(n.leader):
		if n.mayAppend(in.Request, len(in.Data)) {
			n.appendAsLeader(Entry{Request: in.Request, Data: in.Data})
			n.replicateAll()
		}
	case n.mayForward(in.Request):
		n.forward(in)
	}
}

// proposeBatch appends several commands and sends them together.
func (n *Node) proposeBatch(in ProposeBatch) {
	if n.role != Leader {
		for _, p := range in.Proposals {
			n.propose(p)
		}
		return
	}
	last := n.log.last().Index
	for i := range in.Proposals {
		p := &in.Proposals[i]
		if !n.isLocalRequest(p.Request) {
			n.ignore(Malformed)
			continue
		}
		if n.mayAppend(p.Request, len(p.Data)) {
			n.stageEntry(Entry{Request: p.Request, Data: p.Data})
		}
	}
	if n.log.last().Index > last {
		n.writeStaged(last + 1)
		n.replicateAll()
	}
}

// isLocalRequest reports whether a request has the ID and incarnation of this member. A leader drops other
// requests that are forwarded to it, and their responses would never arrive.
func (n *Node) isLocalRequest(request RequestID) bool {
	return request.Member == n.config.ID && request.Incarnation == n.incarnation
}

// mayAppend reports whether the leader accepts another request with that many bytes, and
// refuses the request if not.
func (n *Node) mayAppend(request RequestID, bytes int) bool {
	switch {
	case n.lead.transfer.to != 0:
		n.refuse(request, Transferring)
	case !n.fitsUncommitted(bytes):
		n.refuse(request, TooMuchUncommitted)
	default:
		return true
	}
	return false
}

// fitsUncommitted reports whether bytes more may be uncommitted. If everything is committed, a proposal
// may have any size. So may the first entry of a term, because earlier entries can't be committed
// without it.
func (n *Node) fitsUncommitted(bytes int) bool {
	return n.lead.uncommitted == 0 || n.log.last().Term < n.term ||
		n.lead.uncommitted+bytes <= n.config.MaxUncommittedBytes
}

func (n *Node) forward(in Propose) {
	m := &ForwardProposal{Term: n.term, Leader: n.leader, Request: in.Request, Data: in.Data, Number: n.numForwarded}
	n.numForwarded++
	n.send(n.leader, m, 0)
}

// mayForward reports whether the request can be forwarded to a leader, and refuses the request
// if not.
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
		// The member that forwarded it refuses it when it applies an entry of a later term.
	default:
		n.appendAsLeader(Entry{Request: m.Request, Data: m.Data})
		n.replicateAll()
	}
}

// forwardTracker records which forwarded proposals a leader has accepted in its term.
type forwardTracker []seenProposals

// seenProposals is the set of proposal numbers that have arrived from one incarnation of a member: all
// below next, except those in gaps.
type seenProposals struct {
	member      ID
	incarnation Incarnation
	next        uint64
	// gaps are ascending, disjoint and not empty.
	gaps []gap
}

// gap is a range [from, to) of proposal numbers that were overtaken or lost.
type gap struct{ from, to uint64 }

// maxGaps bounds the memory for one member, because the gap of a lost message never closes.
// Proposals in older gaps count as duplicates.
const maxGaps = 1 << 14

// markSeen records a proposal and reports whether it is new. It rejects those of earlier incarnations,
// for which no client waits any more.
func (f *forwardTracker) markSeen(member ID, incarnation Incarnation, number uint64) bool {
	i, known := slices.BinarySearchFunc(*f, member, func(o seenProposals, m ID) int { return cmp.Compare(o.member, m) })
	if !known {
		*f = slices.Insert(*f, i, seenProposals{member: member})
	}
	o := &(*f)[i]
	if incarnation > o.incarnation {
		*o = seenProposals{member: member, incarnation: incarnation}
	}
	return incarnation == o.incarnation && o.add(number)
}

// has reports whether a member has forwarded any proposal.
func (f *forwardTracker) has(member ID) bool {
	return slices.ContainsFunc(*f, func(o seenProposals) bool { return o.member == member })
}

// add adds a number to the set and reports whether it was missing.
func (o *seenProposals) add(number uint64) bool {
	if number >= o.next {
		o.gaps, o.next = append(o.gaps, gap{o.next, number + 1}), number+1
	}
	i := sort.Search(len(o.gaps), func(i int) bool { return number < o.gaps[i].to })
	if i == len(o.gaps) || number < o.gaps[i].from {
		return false
	}
	rest := []gap{{o.gaps[i].from, number}, {number + 1, o.gaps[i].to}}
	rest = slices.DeleteFunc(rest, func(g gap) bool { return g.from == g.to })
	o.gaps = slices.Replace(o.gaps, i, i+1, rest...)
	if len(o.gaps) > maxGaps {
		o.gaps = o.gaps[1:]
	}
	return true
}
