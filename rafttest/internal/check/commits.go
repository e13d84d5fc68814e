package check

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
	if commitIndex <= m.commit {
		return
	}
	if commitIndex > c.maxCommittable(m) {
		c.reportEarlyCommit(m, commitIndex)
	}
	m.commit = commitIndex
}

// reportEarlyCommit records why leader m was not allowed to commit the entry at commitIndex: the entry is not on a
// majority, or is of an earlier term.
func (c *Checker) reportEarlyCommit(m *memberModel, commitIndex int) {
	e := m.log.entries[commitIndex]
	p := position{commitIndex, e.Term}
	copies := c.countReplicas(m, p)
	switch {
	case e.Term == 0: // the entry was seen in no message
	case copies <= len(c.members)/2:
		c.deviate(CommitWithoutMajority, "A leader has committed an entry that most members don't have.",
			step(e.at, m.id, "has entry %d of term %d", p.index, p.term),
			step(c.now, m.id, "counts it as committed; %d of %d members have it", copies, len(c.members)))
	case e.Term < m.term:
		c.deviate(OldTermCommit, "A leader has committed an entry of an earlier term by counting its copies.",
			step(e.at, m.id, "has entry %d of term %d", p.index, p.term),
			step(c.now, m.id, "leads term %d, and counts the old entry as committed", m.term),
			step(c.now, m.id, "has no entry of its own term on a majority yet"))
	}
}

// countReplicas counts the members whose logs may contain entry p, including the leader.
func (c *Checker) countReplicas(leader *memberModel, p position) int {
	n := 1
	for _, m := range c.members {
		if m != leader && m.log.mayContain(p) {
			n++
		}
	}
	return n
}
