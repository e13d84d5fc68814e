package verify

import (
	"fmt"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Applied records that member id has applied command at index, and checks the order of applies and State Machine
// Safety.
func (c *Checker) Applied(id, index int, command string) {
	m := c.begin(id, trace.Applied)
	// Unless a message has shown the command, its log index is an estimate, and its term is 0 for unknown.
	e := committedEntry{c.now, index, command, position{index: c.logIndex(index)}, c.maxLeaderTerm}
	if p, ok := c.positions[command]; ok && c.isProposed(command) {
		e.position = p
	}

	if index < m.nextApply {
		c.reportReapplied(m, e)
	}
	for skipped := m.nextApply; skipped < index; skipped++ {
		c.checkSkipped(m, skipped, e)
	}
	m.nextApply, m.lastApply = index+1, c.now
	if e.term != 0 {
		c.checkCommitted(m, e.position)
	}

	known, ok := c.applied[index]
	if !ok {
		c.applied[index] = e
		if e.term != 0 {
			c.committed[e.index] = e
			c.lastCommitted = e
		}
		if by, ok := c.skippedBy[index]; ok {
			c.violate("ApplyOrder", entryScope(e.index, e.index),
				fmt.Sprintf("Member %d has skipped entry %d, which member %d has applied.", by.member, index, id),
				by.step("applies a later entry instead of entry %d", index), e.applyStep())
		}
		c.checkAppliedOnce(e)
	} else if known.command != command {
		who := fmt.Sprintf("Members %d and %d have", known.member, id)
		if known.member == id {
			who = fmt.Sprintf("Member %d has", id)
		}
		c.violate("StateMachineSafety", c.scopeOf(known, e, max(known.term, e.term)),
			fmt.Sprintf("%s applied different commands as entry %d.", who, index), known.applyStep(), e.applyStep())
	}
}

// applyStep describes the event at which e was applied.
func (e committedEntry) applyStep() trace.Step {
	return e.step("applies entry %d: “%s”", e.applyIndex, e.command)
}

// stateMachineStep describes the last change of m's state machine, which may have been a snapshot or a restart.
func (m *memberModel) stateMachineStep() trace.Step {
	return m.lastApply.step("has the entries up to %d in its state machine", m.nextApply-1)
}

// scopeOf returns the scope of a violation that involves two entries and the leader of term: their indices, its
// election, and all terms since the older entry. A term of 0 is unknown, and has no election.
func (c *Checker) scopeOf(a, b committedEntry, term int) scope {
	election := span{max(term, 1), term + 1}
	return scope{election, between(min(a.term, b.term), c.maxLeaderTerm), between(a.index, b.index)}
}

// logIndex converts an index of Apply to a log index. For an entry that no message has shown, the result is an estimate
// from the entries before it, so it may serve the model, but no violation.
func (c *Checker) logIndex(applyIndex int) int {
	for i := applyIndex; i >= 0; i-- {
		if e, ok := c.applied[i]; ok {
			return e.index + applyIndex - i
		}
	}
	return applyIndex
}

// reportReapplied records a violation: m has applied e, which its state machine already included.
func (c *Checker) reportReapplied(m *memberModel, e committedEntry) {
	s := entryScope(e.index, e.index)
	if m.lastApply.kind != trace.Applied {
		c.violateBy(AppliedAfterSnapshot, "ApplyOrder", s,
			fmt.Sprintf("Member %d has a snapshot of entries up to %d, and then applied entry %d.",
				m.id, m.nextApply-1, e.applyIndex),
			m.lastApply.step("loads a snapshot of entries up to %d", m.nextApply-1), e.applyStep())
		return
	}

	steps := []trace.Step{m.lastApply.step("applies entry %d", m.nextApply-1)}
	if m.outdated.At >= m.lastApply.at {
		steps = append(steps, m.outdated)
	}
	c.violate("ApplyOrder", s,
		fmt.Sprintf("Member %d has applied entry %d again, after entry %d.", m.id, e.applyIndex, m.nextApply-1),
		append(steps, e.applyStep())...)
}

// checkSkipped checks that m was allowed to apply e without applying the entry at skipped first. Only entries without
// a command, such as no-ops, may be skipped. There is a command if another member has applied one, or if the leader
// that accepted e had accepted one at that index.
func (c *Checker) checkSkipped(m *memberModel, skipped int, e committedEntry) {
	_, applied := c.applied[skipped]
	p := c.proposals[e.command]
	acceptedBySameLeader := p != nil && p.index == e.applyIndex && c.assigned[position{skipped, p.term}] != nil

	s := entryScope(c.logIndex(skipped), e.index)
	if applied && m.nextApply == 0 && m.lastApply.kind == trace.Started {
		c.violateBy(NotReapplied, "ApplyOrder", s, fmt.Sprintf("Member %d has restarted with an empty state machine, "+
			"and has begun with entry %d.", m.id, e.applyIndex), m.restartStep(), e.applyStep())
	} else if applied || acceptedBySameLeader {
		// Before a restart, m may well have applied the skipped entry. So say where its state machine was.
		var steps []trace.Step
		if m.nextApply > 0 {
			steps = append(steps, m.stateMachineStep())
		}
		c.violate("ApplyOrder", s,
			fmt.Sprintf("Member %d has skipped entry %d, and applied entry %d.", m.id, skipped, e.applyIndex),
			append(steps, e.applyStep())...)
	}
	c.skippedBy[skipped] = c.now
}

// isProposed reports whether text is a command that the test proposed, and not an internal or re-encoded one.
func (c *Checker) isProposed(text string) bool { return c.proposals[text] != nil }

// checkAppliedOnce checks that e's command was applied at no other index, and that Propose had returned this index.
func (c *Checker) checkAppliedOnce(e committedEntry) {
	p, ok := c.proposals[e.command]
	switch {
	case !ok: // not proposed by the test: an internal entry, such as a no-op
		return
	case p.appliedIndex != noIndex:
		c.violate("AppliedOnce", entryScope(e.index, c.logIndex(e.applyIndex)),
			fmt.Sprintf("Member %d has applied “%s” as entry %d. It was already entry %d.",
				e.member, e.command, e.applyIndex, p.appliedIndex),
			c.applied[p.appliedIndex].applyStep(), e.applyStep())
	case p.index != e.applyIndex:
		c.violate("Index", entryScope(e.index, c.logIndex(e.applyIndex)),
			fmt.Sprintf("Member %d has applied “%s” as entry %d, but its leader had said that it is entry %d.",
				e.member, e.command, e.applyIndex, p.index),
			p.step("accepts “%s” as entry %d", p.command, p.index), e.applyStep())
	}
	p.appliedIndex = e.applyIndex

	// With e, the entry that the same leader has accepted before it is committed, too.
	before, applied := c.assigned[position{p.index - 1, p.term}], c.applied[p.index-1]
	// The kind is empty if no member has applied that entry.
	if before != nil && applied.kind != "" && applied.command != before.command {
		c.violate("Index", entryScope(e.index-1, e.index),
			fmt.Sprintf("Entry %d was accepted as “%s” and committed, but applied as “%s”.",
				before.index, before.command, applied.command),
			before.step("accepts “%s” as entry %d", before.command, before.index), applied.applyStep(), e.applyStep())
	}
}

// checkCommitted checks that m, which has applied the entry at p, could know that it is committed.
func (c *Checker) checkCommitted(m *memberModel, p position) {
	index := p.index
	switch e := m.log.entries[index]; {
	case !c.logIsKnown(m):
	case e.Term > p.term && !e.writtenAsLeader && e.at > m.restart.at && index > m.log.snapshotIndex:
		// Since its restart, m has accepted an entry of a later term at this index.
		c.deviate(ConflictKept, entryScope(index, index), "A member has applied an entry that it should have replaced.",
			e.step("accepts entry %d of term %d", index, e.Term),
			c.now.step("applies the entry of term %d instead", p.term))
	case m.leader:
		c.checkCommit(m, index)
	case index <= m.commit:
		// The follower was told that the entry is committed.
	case m.restart.at > m.lastAppend.at, e.Term == 0:
		// It may have saved its commit index, or the model has lost track of this part of the log.
	default:
		c.deviate(UnconfirmedApply, entryScope(index, index),
			"A follower has applied an entry that its leader had not confirmed as committed.",
			c.now.step("applies entry %d; only entries up to %d were compared and committed", index, m.commit))
	}
	m.commit = max(m.commit, index)
}

// SnapshotTaken records that member id has a snapshot ending at index, and so may compact its log that far.
func (c *Checker) SnapshotTaken(id, index int) {
	l := &c.members[id].log
	l.snapshotIndex = max(l.snapshotIndex, c.logIndex(index))
}

// SnapshotApplied records that member id has installed a snapshot ending at index, and checks that its state machine
// has not moved backward.
func (c *Checker) SnapshotApplied(id, index int) {
	m := c.begin(id, trace.SnapshotApplied)
	last := c.logIndex(index)
	if index < m.nextApply-1 {
		c.violateBy(OldSnapshot, "ApplyOrder", entryScope(last, c.logIndex(m.nextApply-1)),
			fmt.Sprintf("Member %d has gone back from entry %d to a snapshot that ends at %d.",
				id, m.nextApply-1, index),
			m.stateMachineStep(), c.now.step("applies a snapshot of entries up to %d", index))
	}

	if !c.hasApplied(m, last) {
		m.log.installSnapshot(last, c.applied[index].term, c.now)
	}
	m.nextApply, m.lastApply = index+1, c.now
	m.commit = max(m.commit, last)
}

// hasApplied reports whether m's state machine includes the entry at the given log index.
func (c *Checker) hasApplied(m *memberModel, index int) bool {
	return m.nextApply > 0 && index <= c.logIndex(m.nextApply-1)
}
