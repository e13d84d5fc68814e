package verify

import (
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// maxCommittable returns the highest commit index that Raft's commit rule allows leader m, given the members' logs.
func (c *Checker) maxCommittable(m *memberModel) int {
	reached := m.commit
	for index := m.commit + 1; index <= m.log.last; index++ {
		e, ok := m.log.entries[index]
		if ok && e.Term == m.term && c.countReplicas(m, position{index, e.Term}) > len(c.members)/2 {
			reached = index
		}
	}
	return reached
}

// checkCommit records that leader m has committed up to commitIndex, and checks that Raft's commit rule allows it.
func (c *Checker) checkCommit(m *memberModel, commitIndex int) {
	// What another member knows, m may have learned from a request that it has replied to late, or never.
	isKnown := slices.ContainsFunc(c.members, func(other *memberModel) bool { return other.commit >= commitIndex })
	if !isKnown && commitIndex > c.maxCommittable(m) {
		c.reportEarlyCommit(m, commitIndex)
	}
	m.commit = max(m.commit, commitIndex)
}

// reportEarlyCommit records why leader m was not allowed to commit the entry at commitIndex: the entry is not on a
// majority, or is of an earlier term.
func (c *Checker) reportEarlyCommit(m *memberModel, commitIndex int) {
	e := m.log.entries[commitIndex]
	p := position{commitIndex, e.Term}
	copies := c.countReplicas(m, p)
	s := entryScope(m.commit+1, commitIndex)
	had := e.storedStep(p.index)

	switch {
	case e.Term == 0: // the entry was seen in no message
	case copies <= len(c.members)/2:
		c.deviate(CommitWithoutMajority, s, "A leader has committed an entry that most members have not acknowledged.",
			had, c.now.step("counts entry %d as committed; at most %d of %d members have sent or acknowledged it",
				p.index, copies, len(c.members)))
	case e.Term < m.term:
		c.deviate(OldTermCommit, s, "A leader has committed an entry of an earlier term too early.", had,
			c.now.step("counts it as committed in term %d; no entry of that term is on a majority yet", m.term))
	}
}

// countReplicas counts the members whose logs may contain entry p, including the leader.
func (c *Checker) countReplicas(leader *memberModel, p position) int {
	n := 1
	for _, m := range c.members {
		mayContain := m.log.mayContain(p)
		for r := range m.pendingRequests { // their entries may be in the log before the reply is sent
			writes := len(r.Entries) > 0 || r.Class == trace.InstallSnapshot
			mayContain = mayContain || (writes && r.Index+len(r.Entries) >= p.index)
		}
		if m != leader && mayContain {
			n++
		}
	}
	return n
}
