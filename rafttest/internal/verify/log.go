package verify

import (
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// logModel is a member's log as inferred from its messages. Entries that no message has revealed are missing.
type logModel struct {
	entries map[int]logEntry
	// last is the index of the last entry, and snapshotIndex the last compacted index. Both can be noIndex.
	last, snapshotIndex int
	// maybeLast is the highest index at which the member may have an entry that it has not acknowledged.
	maybeLast int
	// overwritten is when an entry that the member wrote as leader was last replaced.
	overwritten event
	// shortAppend is when the member last accepted an AppendEntries that ended before the end of its log, at
	// shortAppendEnd.
	shortAppend    event
	shortAppendEnd int
}

// noIndex stands for no log index. It is lower than the first index, whether a Raft counts from 0 or from 1.
const noIndex = -1

// logEntry is an entry in the model of a member's log, with the event at which the member wrote it.
type logEntry struct {
	trace.Entry
	event
	// writtenAsLeader is set if the member wrote the entry as leader. It may replicate such an entry before it has
	// saved it.
	writtenAsLeader bool
}

// storedStep says that the member has had e, at index, since it wrote it.
func (e logEntry) storedStep(index int) trace.Step {
	return e.step("has entry %d of term %d", index, e.Term)
}

// newLog returns an empty model of a member's log.
func newLog() logModel {
	return logModel{entries: map[int]logEntry{}, last: noIndex, snapshotIndex: noIndex}
}

// set stores e at index. If an entry of another term is there, the log is first truncated from index on.
func (l *logModel) set(index int, e logEntry) {
	if index <= l.snapshotIndex {
		return
	}
	if old, ok := l.entries[index]; ok {
		if old.Term == e.Term {
			// Once a member has accepted the entry as a follower, it must have saved it.
			old.writtenAsLeader = old.writtenAsLeader && e.writtenAsLeader
			l.entries[index] = old
			return
		}
		l.truncate(index)
		if old.writtenAsLeader {
			l.overwritten = e.event
		}
	}

	l.entries[index] = e
	l.last = max(l.last, index)
}

// markUnknown discards what is known about the entries from index on, without shortening the log.
func (l *logModel) markUnknown(index int) {
	for i := max(index, 0); i <= l.last; i++ {
		delete(l.entries, i)
	}
}

// truncate removes the entries from index on.
func (l *logModel) truncate(index int) {
	l.markUnknown(index)
	l.last = min(l.last, index-1)
}

// appendEntries applies Figure 2's rules for a receiver of AppendEntries. It returns the index of the last new entry.
func (l *logModel) appendEntries(m *message.Message, now event) int {
	if len(m.Entries) > 0 { // many followers accept heartbeats without checking their log
		l.last = max(l.last, m.Index) // entries before Index may have been seen in no message
	}
	if e, ok := l.entries[m.Index]; ok && e.Term != m.EntryTerm { // the model is outdated up to here
		for i := range m.Index + 1 {
			delete(l.entries, i)
		}
	}

	end := m.Index + len(m.Entries)
	for i, e := range m.Entries {
		l.set(m.Index+1+i, logEntry{Entry: e, event: now})
	}

	// Unless m is a heartbeat, the member has acknowledged its whole log up to end, and so must have saved it.
	for i := end; len(m.Entries) > 0 && i >= 0; i-- {
		if e := l.entries[i]; e.writtenAsLeader {
			e.writtenAsLeader = false
			l.entries[i] = e
		}
	}

	if end < l.last {
		l.shortAppend, l.shortAppendEnd = now, end
	}
	return end
}

// installSnapshot compacts the log up to index, and keeps later entries if they match. term is 0 if unknown.
func (l *logModel) installSnapshot(index, term int, now event) {
	if index <= l.snapshotIndex {
		return
	}
	if e, ok := l.entries[index]; term != 0 && (!ok || e.Term != term) {
		l.truncate(index)
		l.entries[index] = logEntry{Entry: trace.Entry{Term: term}, event: now}
	}
	l.snapshotIndex = index
	l.last = max(l.last, index)
}

// mayContain reports whether the log may contain entry p. Compacted entries and entries of unknown term are assumed to
// match.
func (l *logModel) mayContain(p position) bool {
	e, ok := l.entries[p.index]
	return p.index < l.snapshotIndex || (p.index <= max(l.last, l.maybeLast) && (!ok || e.Term == p.term))
}

// hasEntry reports whether the log is known to contain entry p, or a snapshot with it.
func (l *logModel) hasEntry(p position) bool {
	return p.index <= l.snapshotIndex || l.entries[p.index].Term == p.term
}

// restart models a member's restart. snapshotIndex is the last index of its persisted snapshot, or noIndex. Entries
// after commitIndex that the member wrote as leader are removed, since it need not have persisted them.
func (l *logModel) restart(snapshotIndex, commitIndex int) {
	l.snapshotIndex = snapshotIndex
	for i := max(commitIndex, l.snapshotIndex) + 1; i <= l.last; i++ {
		if l.entries[i].writtenAsLeader {
			// The entries may have been saved after all.
			l.maybeLast = max(l.maybeLast, l.last)
			l.truncate(i)
		}
	}
}
