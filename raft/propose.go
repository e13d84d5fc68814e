package raft

import (
	"cmp"
	"slices"
	"sort"
)

// propose appends a command if this member leads, and otherwise forwards it to the leader.
func (n *Node) propose(in Propose) {
	switch {
	case !n.isOwn(in.Request):
		n.ignore(Malformed)
	case n.role == Leader || n.config.Rules.FollowerAppends(n.leader):
		if n.mayAppend(in.Request, len(in.Data)) {
			n.appendOwn(Entry{Request: in.Request, Data: in.Data})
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
		if !n.isOwn(p.Request) {
			n.ignore(Malformed)
			continue
		}
		if n.mayAppend(p.Request, len(p.Data)) {
			n.addOwn(Entry{Request: p.Request, Data: p.Data})
		}
	}
	if n.log.last().Index > last {
		n.writeOwn(last + 1)
		n.replicateAll()
	}
}

// isOwn reports whether a request has the ID and incarnation of this member. A leader drops other
// requests that are forwarded to it, and their answers would never arrive.
func (n *Node) isOwn(request RequestID) bool {
	return request.Member == n.config.ID && request.Incarnation == n.incarnation
}

// mayAppend reports whether the leader accepts another request with that many bytes, and
// refuses the request if not.
func (n *Node) mayAppend(request RequestID, bytes int) bool {
	switch {
	case n.lead.transfer.to != 0:
		n.refuse(request, Transferring)
	case !n.hasRoom(bytes):
		n.refuse(request, TooMuchUncommitted)
	default:
		return true
	}
	return false
}

// hasRoom reports whether bytes more may be uncommitted. If everything is committed, a proposal
// may have any size. So may the first entry of a term, because earlier entries can't be committed
// without it.
func (n *Node) hasRoom(bytes int) bool {
	return n.lead.uncommitted == 0 || n.log.last().Term < n.term || n.lead.uncommitted+bytes <= n.config.MaxUncommittedBytes
}

func (n *Node) forward(in Propose) {
	m := &ForwardProposal{Term: n.term, Leader: n.leader, Request: in.Request, Data: in.Data, Number: n.forwarded}
	n.forwarded++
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

// forwardedProposal accepts a proposal from a follower once, and only in the term that it
// names. Otherwise a duplicated or delayed message would apply the command twice.
func (n *Node) forwardedProposal(from ID, m *ForwardProposal) {
	switch {
	case from != m.Request.Member || m.Number > uint64(maxIndex):
		n.ignore(Malformed)
	case n.role != Leader || m.Term != n.term || m.Leader != n.config.ID:
		n.ignore(Stale)
	case !n.forwards.take(from, m.Request.Incarnation, m.Number):
		n.ignore(Duplicate)
	case n.lead.transfer.to != 0 || !n.hasRoom(len(m.Data)):
		// The member that forwarded it refuses it when it applies an entry of a later term.
	default:
		n.appendOwn(Entry{Request: m.Request, Data: m.Data})
		n.replicateAll()
	}
}

// forwards records which forwarded proposals a leader has accepted in its term.
type forwards []origin

// origin is the set of proposal numbers that have arrived from one incarnation of a member: all
// below next, except those in gaps.
type origin struct {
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

// take records a proposal and reports whether it is new. It rejects those of earlier incarnations,
// for which no client waits any more.
func (f *forwards) take(member ID, incarnation Incarnation, number uint64) bool {
	i, known := slices.BinarySearchFunc(*f, member, func(o origin, m ID) int { return cmp.Compare(o.member, m) })
	if !known {
		*f = slices.Insert(*f, i, origin{member: member})
	}
	o := &(*f)[i]
	if incarnation > o.incarnation {
		*o = origin{member: member, incarnation: incarnation}
	}
	return incarnation == o.incarnation && o.add(number)
}

// has reports whether a member has forwarded any proposal.
func (f *forwards) has(member ID) bool {
	return slices.ContainsFunc(*f, func(o origin) bool { return o.member == member })
}

// add adds a number to the set and reports whether it was missing.
func (o *origin) add(number uint64) bool {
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
