package verify

import (
	"math"
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// leadership is what the leader of a term has done.
type leadership struct {
	first *trace.Event
	// firstIndex is the lowest index of an entry of this term that it has sent.
	firstIndex int
	// acknowledgments has each member's successful reply to the request that reaches furthest, or nil.
	acknowledgments []*trace.Event
}

// countAcknowledgment applies Raft's commit rule to a successful reply. The leader may learn of it in another way, so
// it need not arrive.
func (c *Checker) countAcknowledgment(e *trace.Event) {
	l := c.leaders[e.Request.Term]
	best := l.acknowledgments[e.Member]
	if e.Member == e.Peer || (best != nil && lastIndex(best.Request) >= lastIndex(e.Request)) {
		return
	}

	if n := len(e.Request.Entries); n > 0 {
		e = e.WithEntry(n - 1)
	}
	l.acknowledgments[e.Member] = e

	indices := make([]int, len(c.members))
	for i, a := range l.acknowledgments {
		if a != nil {
			indices[i] = lastIndex(a.Request)
		}
	}
	indices[e.Peer] = math.MaxInt
	slices.Sort(indices)
	allowed := indices[0] // what all members have is safe, whatever its term (§5.4.2)
	if onMajority := indices[(len(indices)-1)/2]; onMajority >= l.firstIndex {
		allowed = onMajority
	}
	c.maxCommit = max(c.maxCommit, allowed)
	c.members[e.Peer].confirmed = max(c.members[e.Peer].confirmed, allowed)
}

// checkLeaderCommit checks e, which shows that the leader of term has committed an index.
func (c *Checker) checkLeaderCommit(e *trace.Event, term, index int) {
	if index > c.maxCommit && c.followsLogs() && len(c.members) > 1 {
		c.report(trace.LeaderCommit, append([]*trace.Event{e}, c.leaders[term].acknowledgments...)...)
	}
	c.maxCommit = max(c.maxCommit, index)
}

// noteCommit records what the arrival of a leader's request allows m to apply. It may do so before it replies.
func (m *member) noteCommit(e *trace.Event) {
	r := e.Request
	if r.Class == message.InstallSnapshot {
		m.confirmed = max(m.confirmed, r.Index)
		return
	}

	m.confirmed = max(m.confirmed, min(r.Commit, lastIndex(r)))
	if held := m.acknowledged; held != nil && held.leaderTerm == r.Term { // this leader has confirmed it before
		m.confirmed = max(m.confirmed, min(r.Commit, held.index))
	}
	if m.commitNotice == nil || r.Commit >= m.commitNotice.Request.Commit {
		m.commitNotice = e
	}
}

// checkCommitted checks that m could know that the entry at p, which it applies at e, is committed.
func (c *Checker) checkCommitted(m *member, e *trace.Event, p position) {
	switch {
	case p.index <= m.confirmed || !c.followsLogs():
	case m.lastLead != nil && m.lastLead.Request.Term == m.leaderTerm:
		c.checkLeaderCommit(e, m.leaderTerm, p.index)
	case !m.isLeader:
		c.report(trace.FollowerCommit, m.commitNotice, e)
	}
	m.confirmed = max(m.confirmed, p.index)
}
