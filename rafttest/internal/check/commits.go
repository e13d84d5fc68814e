package check

// mayCommit returns the highest index that a leader can know to be committed.
func (j *Checker) mayCommit(m *member) int {
	reached := m.commit
	for index := m.commit + 1; index <= m.log.last; index++ {
		if e, ok := m.log.entries[index]; ok && e.Term == m.term && j.copies(m, position{index, e.Term}) > len(j.members)/2 {
			reached = index
		}
	}
	return reached
}

// commits judges the commit index of a leader.
func (j *Checker) commits(m *member, commit int) {
	if commit <= m.commit {
		return
	}
	if commit > j.mayCommit(m) {
		j.commitsTooMuch(m, commit)
	}
	m.commit = commit
}

// commitsTooMuch says why a leader must not commit an entry yet.
func (j *Checker) commitsTooMuch(m *member, commit int) {
	e := m.log.entries[commit]
	p := position{commit, e.Term}
	copies := j.copies(m, p)
	switch {
	case e.Term == 0: // the entry was seen in no message
	case copies <= len(j.members)/2:
		j.differ(CommitWithoutMajority, "A leader has committed an entry that most members don't have.",
			step(e.at, m.id, "has entry %d of term %d", p.index, p.term),
			step(j.now, m.id, "counts it as committed; %d of %d members have it", copies, len(j.members)))
	case e.Term < m.term:
		j.differ(OldTermCommit, "A leader has committed an entry of an earlier term by counting its copies.",
			step(e.at, m.id, "has entry %d of term %d", p.index, p.term),
			step(j.now, m.id, "leads term %d, and counts the old entry as committed", m.term),
			step(j.now, m.id, "has no entry of its own term on a majority yet"))
	}
}

// copies counts the members that have an entry, the leader included.
func (j *Checker) copies(leader *member, p position) int {
	n := 1
	for _, m := range j.members {
		if m != leader && m.log.has(p) {
			n++
		}
	}
	return n
}
