package raft_test

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
)

// recordStart records a new incarnation: its log is what its disk holds.
func (ch *checker) recordStart(m *member, base raft.Base, tail []raft.Record) {
	ch.disks[m.id], ch.lost[m.id] = nil, mergeRecords(base, tail).Lost
	for _, r := range append([]raft.Record{base}, tail...) {
		ch.replay(m.id, ch.disks, r)
	}
	ch.logs[m.id] = slices.Clone(ch.disks[m.id])
	ch.applied[m.id] = int(base.Snapshot.Last.Index)
	if m.node.Term() < ch.sentTerm[m.id] {
		ch.violated("MonotonicTerm", "S%d starts in term %d after it spoke of %d", m.id, m.node.Term(), ch.sentTerm[m.id])
	}
}

// replay applies a record to the log of a member, as positions.
func (ch *checker) replay(id raft.ID, logs map[raft.ID][]raft.Position, r raft.Record) {
	switch r := r.(type) {
	case raft.Base:
		logs[id] = ch.positions(r.Snapshot.Last)
		ch.replay(id, logs, &raft.Append{Entries: r.Entries})
	case *raft.Append:
		for i := range r.Entries {
			logs[id] = append(logs[id], r.Entries[i].Position())
		}
		ch.checkLogMatching(r.Entries, logs[id])
	case raft.Truncate:
		logs[id] = slices.Clone(logs[id][:r.Last.Index])
	}
}

// positions returns the log positions up to the end of a snapshot, which must be committed.
func (ch *checker) positions(last raft.Position) []raft.Position {
	if !ch.isCommitted(last) {
		ch.violated("StateMachineSafety", "a snapshot up to %v, which is not committed", last)
		return make([]raft.Position, last.Index)
	}
	var list []raft.Position
	for _, c := range ch.committed[:last.Index] {
		list = append(list, c.entry.Position())
	}
	return list
}

// isCommitted reports whether a position is committed. Index 0 always is.
func (ch *checker) isCommitted(p raft.Position) bool {
	if p.Index == 0 {
		return true
	}
	return int(p.Index) <= len(ch.committed) && ch.committed[p.Index-1].entry.Position() == p
}

// checkWrite checks a record when it is passed to the disk.
func (ch *checker) checkWrite(m *member, before raft.State, r raft.Record) {
	leads := before.Role == raft.Leader && m.node.Term() == before.Term
	if _, ok := r.(raft.Truncate); ok && leads {
		ch.violated("LeaderAppendOnly", "S%d truncates while it leads term %d", m.id, before.Term)
	}
	if a, ok := r.(*raft.Append); ok && leads && a.Entries[0].Kind == raft.ConfigChange {
		ch.checkConfigChange(m, before)
	}

	was := ch.logs[m.id]
	ch.replay(m.id, ch.logs, r)
	for _, p := range was[min(len(was), len(ch.logs[m.id])):] {
		if ch.isCommitted(p) {
			ch.violated("CommittedIsDurable", "S%d removes %v", m.id, p)
		}
	}
}

// checkConfigChange checks a leader that appends a configuration.
func (ch *checker) checkConfigChange(m *member, before raft.State) {
	newest := ch.newestChange(m.id).Index
	commit := max(before.Commit, m.node.Commit())
	term := raft.Term(0)
	if commit > 0 {
		term = ch.logs[m.id][commit-1].Term
	}
	if newest > commit || term != before.Term {
		ch.violated("OneChangeAtATime", "S%d changes the configuration; the one before is %d, committed %d of term %d",
			m.id, newest, commit, term)
	}
}

// newestChange returns the position of the newest configuration in a member's log.
func (ch *checker) newestChange(id raft.ID) raft.Position {
	log := ch.logs[id]
	for _, l := range slices.Backward(log) {
		if ch.seenEntries[l].entry.Kind == raft.ConfigChange {
			return l
		}
	}
	return raft.Position{}
}

// checkLogMatching compares newly appended entries with all earlier entries at the same positions.
func (ch *checker) checkLogMatching(entries []raft.Entry, log []raft.Position) {
	for _, e := range entries {
		if e.Index == 0 || int(e.Index) > len(log) || log[e.Index-1] != e.Position() {
			ch.violated("LogMatching", "entry %v is not written in its place", e.Position())
			return
		}
		o := entryWithPrev{entry: e}
		if e.Index > 1 {
			o.prev = log[e.Index-2].Term
		}
		if seen, ok := ch.seenEntries[e.Position()]; ok && seen != o {
			ch.violated("LogMatching", "%v stands for two entries or pasts", e.Position())
		}
		ch.seenEntries[e.Position()] = o
	}
}

func logContains(log []raft.Position, p raft.Position) bool {
	return int(p.Index) <= len(log) && log[p.Index-1] == p
}

// isJointMajority reports whether a predicate holds for a majority of the voters, and of the outgoing voters.
func isJointMajority(c raft.Configuration, is func(raft.ID) bool) bool {
	for _, voters := range [][]raft.ID{c.Voters, c.Outgoing} {
		n := 0
		for _, id := range voters {
			if is(id) {
				n++
			}
		}
		if len(voters) > 0 && 2*n <= len(voters) {
			return false
		}
	}
	return true
}

// checkDurable checks that a majority of the committing configuration has an entry on disk, or has recorded its loss.
func (ch *checker) checkDurable(m *member, c commitment) {
	has := func(id raft.ID) bool {
		p := c.entry.Position()
		mayHaveLostIt := ch.lost[id] != (raft.Position{}) && raft.UpToDate(ch.lost[id], p)
		return logContains(ch.disks[id], p) || mayHaveLostIt
	}
	if members := m.node.CommittedBy(); !isJointMajority(members, has) {
		ch.violated("CommittedIsDurable", "%v is committed by S%d, but not on the disks of %v", c.entry.Position(), m.id, members)
	}
}

// recordPersisted notes a record that reached a disk.
func (ch *checker) recordPersisted(m *member, r raft.Record) {
	ch.replay(m.id, ch.disks, r)
	switch r := r.(type) {
	case raft.Base:
		ch.lost[m.id] = r.Lost
	case raft.Loss:
		ch.lost[m.id] = r.Last
	}
}

// recordLoss updates the copy of a crashed member's disk after it has lost records.
func (ch *checker) recordLoss(m *member) {
	base, tail := m.recover()
	now := mergeRecords(base, tail)
	ch.disks[m.id] = ch.positions(base.Snapshot.Last)
	for i := range now.Entries {
		ch.disks[m.id] = append(ch.disks[m.id], now.Entries[i].Position())
	}
	ch.lost[m.id] = now.Lost
}
