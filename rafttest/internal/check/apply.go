package check

import (
	"fmt"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
)

// Applied records that member id has applied command at index, and checks the order of applies and State Machine
// Safety.
func (c *Checker) Applied(id, index int, command string) {
	m := c.members[id]
	if m.applyStarted && index < m.nextApply {
		c.reportReapplied(m, index)
	}
	for skipped := m.nextApply; m.applyStarted && skipped < index; skipped++ {
		c.checkSkipped(m, skipped, index)
	}
	m.applyStarted, m.nextApply, m.justRestored = true, index+1, false
	logKnown := c.logIsKnown(m)
	switch {
	case logKnown && m.leader:
		c.checkCommit(m, index)
	case logKnown && index > m.commit:
		c.reportAppliedPastCommit(m, index)
	}
	m.commit = max(m.commit, index)
	known, ok := c.committed[index]
	if !ok {
		entry := message.Entry{Command: command}
		if logKnown {
			entry.Term = m.log.entries[index].Term
		}
		c.committed[index] = committedEntry{entry, id, max(m.term, m.maxReceivedTerm), c.now}
		if by, ok := c.skippedBy[index]; ok {
			c.violate("ApplyOrder",
				fmt.Sprintf("Member %d has never applied entry %d, but member %d has.", by, index, id))
		}
		c.checkAppliedOnce(id, index, command)
		return
	}
	if known.Command != command {
		c.violate("StateMachineSafety",
			fmt.Sprintf("Members %d and %d have applied different commands as entry %d.",
				known.member, id, index),
			step(known.at, known.member, "applies entry %d: “%s”", index, known.Command),
			step(c.now, id, "applies entry %d: “%s”", index, command))
	}
}

// reportReapplied records a violation: m has applied the entry at index, which its state machine already included.
func (c *Checker) reportReapplied(m *memberModel, index int) {
	if m.justRestored {
		c.violate("ApplyOrder",
			fmt.Sprintf("Member %d has a snapshot of entries up to %d, and then applied entry %d again.",
				m.id, m.nextApply-1, index))
	} else {
		c.violate("ApplyOrder",
			fmt.Sprintf("Member %d has applied entry %d again, after entry %d.", m.id, index, m.nextApply-1))
	}
}

// checkSkipped checks that m was allowed to apply the entry at index without applying the entry at skippedIndex first.
// Only entries without a command, such as no-ops, may be skipped.
func (c *Checker) checkSkipped(m *memberModel, skippedIndex, index int) {
	_, applied := c.committed[skippedIndex]
	e, ok := m.log.entries[skippedIndex]
	if applied || ok && c.logIsKnown(m) && c.isProposed(e.Command) {
		c.violate("ApplyOrder",
			fmt.Sprintf("After entry %d, member %d has applied entry %d. Entry %d is missing.",
				m.nextApply-1, m.id, index, skippedIndex))
	}
	c.skippedBy[skippedIndex] = m.id
}

// isProposed reports whether text is a command that the test proposed, and not an internal or re-encoded one.
func (c *Checker) isProposed(text string) bool { return c.proposals[text] != nil }

// checkAppliedOnce checks that the command text, which member id has applied at index, was applied at no other index,
// and that Propose had returned this index.
func (c *Checker) checkAppliedOnce(id, index int, text string) {
	known, ok := c.proposals[text]
	switch {
	case !ok: // not proposed by the test: an internal entry, such as a no-op
		return
	case known.appliedIndex != noIndex:
		c.violate("AppliedOnce",
			fmt.Sprintf("Member %d has applied “%s” as entry %d. It was already entry %d.",
				id, text, index, known.appliedIndex))
	case known.assignedIndex != index:
		c.violate("Index",
			fmt.Sprintf("Member %d has applied “%s” as entry %d, but its leader had said that it is entry %d.",
				id, text, index, known.assignedIndex))
	}
	known.appliedIndex = index
}

// reportAppliedPastCommit records a Raft rule violation: follower m has applied the entry at index, although no
// leader's AppendEntries has allowed it to commit that far.
func (c *Checker) reportAppliedPastCommit(m *memberModel, index int) {
	if e := m.log.entries[index]; e.Term != 0 {
		c.deviate(CommitBeyondMatch, "A follower has applied an entry that it had not compared with its leader's log.",
			step(e.at, m.id, "has entry %d of term %d", index, e.Term),
			step(c.now, m.id, "applies it; only entries up to %d were compared and committed", m.commit))
	}
}

// SnapshotTaken records that member id has a snapshot ending at index, and so may compact its log that far.
func (c *Checker) SnapshotTaken(id, index int) {
	l := &c.members[id].log
	l.snapshotIndex = max(l.snapshotIndex, index)
}

// SnapshotApplied records that member id has installed a snapshot ending at index, and checks that its state machine
// has not moved backward.
func (c *Checker) SnapshotApplied(id, index int) {
	m := c.members[id]
	if m.applyStarted && index < m.nextApply-1 {
		c.violate("ApplyOrder",
			fmt.Sprintf("Member %d has gone back from entry %d to a snapshot that ends at %d.",
				id, m.nextApply-1, index))
	}
	if !m.hasApplied(index) {
		m.log.installSnapshot(index, c.committed[index].Term, c.now)
	}
	m.applyStarted, m.nextApply, m.justRestored = true, index+1, true
	m.commit = max(m.commit, index)
}

// hasApplied reports whether the member's state machine includes the entry at index.
func (m *memberModel) hasApplied(index int) bool { return m.applyStarted && index < m.nextApply }
