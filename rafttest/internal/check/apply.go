package check

import (
	"fmt"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
)

// Applied judges an entry that a member gives to its state machine.
func (j *Checker) Applied(id, index int, command string) {
	m := j.members[id]
	if m.started && index < m.next {
		j.appliedAgain(m, index)
	}
	for skipped := m.next; m.started && skipped < index; skipped++ {
		j.skips(m, skipped, index)
	}
	m.started, m.next, m.restored = true, index+1, false
	known := j.knows(m)
	switch {
	case known && m.leader:
		j.commits(m, index)
	case known && index > m.commit:
		j.appliesTooMuch(m, index)
	}
	m.commit = max(m.commit, index)
	c, ok := j.committed[index]
	if !ok {
		entry := message.Entry{Command: command}
		if known {
			entry.Term = m.log.entries[index].Term
		}
		j.committed[index] = applied{entry, id, max(m.term, m.heard), j.now}
		if by, ok := j.skipped[index]; ok {
			j.fail("ApplyOrder", sentence("Member %d has never applied entry %d, but member %d has.", by, index, id))
		}
		j.appliedOnce(id, index, command)
		return
	}
	if c.Command != command {
		j.fail("StateMachineSafety", sentence("Members %d and %d have applied different commands as entry %d.", c.member, id, index),
			step(c.at, c.member, "applies entry %d: “%s”", index, c.Command),
			step(j.now, id, "applies entry %d: “%s”", index, command))
	}
}

// appliedAgain reports an entry that a state machine already has.
func (j *Checker) appliedAgain(m *member, index int) {
	if m.restored {
		j.fail("ApplyOrder", sentence("Member %d has a snapshot of entries up to %d, and then applied entry %d again.", m.id, m.next-1, index))
	} else {
		j.fail("ApplyOrder", sentence("Member %d has applied entry %d again, after entry %d.", m.id, index, m.next-1))
	}
}

// skips judges an entry that a member does not apply. That is right if it has no command, such as the first one of a term.
func (j *Checker) skips(m *member, skipped, index int) {
	_, applied := j.committed[skipped]
	e, ok := m.log.entries[skipped]
	if applied || ok && j.knows(m) && j.isProposed(e.Command) {
		j.fail("ApplyOrder", sentence("After entry %d, member %d has applied entry %d. Entry %d is missing.", m.next-1, m.id, index, skipped))
	}
	j.skipped[skipped] = m.id
}

// isProposed reports whether a leader has taken a command. Others are the implementation's own, or written in another form.
func (j *Checker) isProposed(text string) bool { return j.commands[text] != nil }

// appliedOnce judges that a command that a leader has taken is applied once, at the index that the leader gave it.
func (j *Checker) appliedOnce(id, index int, text string) {
	c, ok := j.commands[text]
	switch {
	case !ok: // the implementation's own entry
		return
	case c.applied != none:
		j.fail("AppliedOnce", sentence("Member %d has applied “%s” as entry %d. It was already entry %d.", id, text, index, c.applied))
	case c.given != index:
		j.fail("Index", sentence("Member %d has applied “%s” as entry %d, but its leader had said that it is entry %d.", id, text, index, c.given))
	}
	c.applied = index
}

// appliesTooMuch reports a follower that applies more than a leader has confirmed.
func (j *Checker) appliesTooMuch(m *member, index int) {
	if e := m.log.entries[index]; e.Term != 0 {
		j.differ(CommitBeyondMatch, "A follower has applied an entry that it had not compared with its leader's log.",
			step(e.at, m.id, "has entry %d of term %d", index, e.Term),
			step(j.now, m.id, "applies it; only entries up to %d were compared and committed", m.commit))
	}
}

// SnapshotTaken notes that a member may delete the entries up to index from its log.
func (j *Checker) SnapshotTaken(id, index int) {
	l := &j.members[id].log
	l.base = max(l.base, index)
}

// SnapshotApplied notes that a member replaces its state machine by a snapshot.
func (j *Checker) SnapshotApplied(id, index int) {
	m := j.members[id]
	if m.started && index < m.next-1 {
		j.fail("ApplyOrder", sentence("Member %d has gone back from entry %d to a snapshot that ends at %d.", id, m.next-1, index))
	}
	if !m.applied(index) {
		m.log.install(index, j.committed[index].Term, j.now)
	}
	m.started, m.next, m.restored = true, index+1, true
	m.commit = max(m.commit, index)
}

// applied reports whether a state machine has an entry.
func (m *member) applied(index int) bool { return m.started && index < m.next }

func sentence(format string, args ...any) string { return fmt.Sprintf(format, args...) }
