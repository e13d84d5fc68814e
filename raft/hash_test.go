package raft

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/mix"
)

// Hash returns a hash of the state. Members with the same configuration and state have the same
// hash, however they got there. Tests use it to compare clones.
func (n *Node) Hash() uint64 {
	var h mix.Hash
	hashUints(&h,
		uint64(n.incarnation), uint64(n.term), uint64(n.vote), uint64(n.role), uint64(n.leader),
		uint64(n.commit), uint64(n.delivered),
		uint64(n.log.durable), uint64(n.now), n.lastWrite, n.durableWrite, n.termWrite, uint64(n.committedConflict),
		uint64(n.lost.Term), uint64(n.lost.Index))
	n.snapshot.hash(&h)
	n.log.hash(&h)
	n.election.hash(&h)
	n.lead.hash(&h)
	n.reads.hash(&h)
	n.incoming.hash(&h)
	hashUints(&h, n.numForwarded, uint64(len(n.forwards)))
	for _, o := range n.forwards {
		hashUints(&h, uint64(o.member), uint64(o.incarnation), o.next, uint64(len(o.gaps)))
		for _, g := range o.gaps {
			hashUints(&h, g.from, g.to)
		}
	}

	h.Word(uint64(len(n.configurations)))
	for i := range n.configurations {
		h.Word(uint64(n.configurations[i].index))
		n.configurations[i].request.hash(&h)
		n.configurations[i].hash(&h)
	}
	n.members.hash(&h)
	return h.Sum()
}

func boolToUint(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

func hashIDs(h *mix.Hash, ids []ID) {
	h.Word(uint64(len(ids)))
	for _, id := range ids {
		h.Word(uint64(id))
	}
}

func (e *electionState) hash(h *mix.Hash) {
	hashUints(h, uint64(e.deadline), uint64(e.resetAt), uint64(e.attempt),
		uint64(e.lastLeaderContact), uint64(e.abstainUntil))
	hashIDs(h, e.granted)
	hashIDs(h, e.refused)
}

func (l *leaderState) hash(h *mix.Hash) {
	hashUints(h, uint64(l.nextHeartbeat), uint64(l.nextQuorumCheck), l.round, uint64(l.uncommitted),
		uint64(l.transfer.to), uint64(l.transfer.deadline), boolToUint(l.leaseEnded),
		uint64(l.catchUp.goal), uint64(l.catchUp.startedAt), uint64(len(l.progress)))
	l.committedBy.hash(h)
	for i := range l.progress {
		l.progress[i].hash(h)
	}
}

func (p *progress) hash(h *mix.Hash) {
	hashUints(h, uint64(p.id), uint64(p.match), uint64(p.next), uint64(p.state), boolToUint(p.awaitsReply),
		uint64(p.sentCommit), p.ackedRound, uint64(p.ackedSendTime), uint64(p.lastContact), uint64(p.incarnation),
		p.offset, uint64(p.probeEnd), uint64(p.chunkSentAt), uint64(p.backtrackedAt), boolToUint(p.isUnreadable))
	p.pendingSnapshot.hash(h)
	h.String(fmt.Sprint(p.inflight))
}

func (r *readState) hash(h *mix.Hash) {
	hashUints(h, uint64(r.retryAt), uint64(len(r.queue)))
	for _, q := range r.queue {
		hashUints(h, uint64(q.from), uint64(q.index), q.round, uint64(q.deadline))
		q.request.hash(h)
	}
	h.Word(uint64(len(r.forwarded)))
	for _, a := range r.forwarded {
		a.Request.hash(h)
		h.Word(uint64(a.Deadline))
		if a.Query != "" {
			h.String(a.Query)
		}
	}
}

func (x *incomingSnapshot) hash(h *mix.Hash) {
	x.snapshot.hash(h)
	hashUints(h, x.offset, uint64(x.from))
}

func (s *Snapshot) hash(h *mix.Hash) {
	hashUints(h, uint64(s.Last.Term), uint64(s.Last.Index), s.Size, s.Checksum)
	s.Members.hash(h)
}

func (c *Configuration) hash(h *mix.Hash) {
	for _, list := range c.lists() {
		hashIDs(h, *list)
	}
}

func (l *log) hash(h *mix.Hash) {
	hashUints(h, uint64(l.base.Term), uint64(l.base.Index), uint64(l.entries.Len()))
	for i := range l.entries.Len() {
		e := l.entries.At(i)
		h.Word(e.Hash(0))
	}
	h.Word(uint64(len(l.pending)))
	for _, p := range l.pending {
		hashUints(h, p.number, uint64(p.last))
	}
}

func (id RequestID) hash(h *mix.Hash) {
	hashUints(h, uint64(id.Member), uint64(id.Incarnation), id.Sequence)
}

func hashUints(h *mix.Hash, words ...uint64) {
	for _, w := range words {
		h.Word(w)
	}
}
