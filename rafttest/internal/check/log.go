package check

import (
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
)

// log is the log that a member must have. Entries that no message has shown yet are missing in the map.
type log struct {
	entries map[int]logged
	// last is the index of the last entry, and base that of the last one that a snapshot has replaced; none if there is none.
	last, base int
	// changes counts the entries that were written.
	changes int
	// cut is when entries were last sent that end before the log does and don't contradict it, and cutAt is where they end.
	cut   time.Duration
	cutAt int
}

// none comes before the first index, which is 0 or 1.
const none = -1

type logged struct {
	message.Entry
	at time.Duration
	// own is set if the member wrote the entry as leader. It may replicate such an entry before it has saved it.
	own bool
}

func newLog() log { return log{entries: map[int]logged{}, last: none, base: none} }

// set writes one entry, and removes those behind it if it replaces another one.
func (l *log) set(index int, e logged) {
	if index <= l.base {
		return
	}
	if old, ok := l.entries[index]; ok {
		if old.Term == e.Term {
			old.own = old.own && e.own
			l.entries[index] = old
			return
		}
		l.truncate(index)
	}
	l.changes++
	l.entries[index] = e
	l.last = max(l.last, index)
}

// forget notes that the entries from index on may be others now.
func (l *log) forget(index int) {
	for i := max(index, 0); i <= l.last; i++ {
		delete(l.entries, i)
	}
}

// truncate removes the entries from index on.
func (l *log) truncate(index int) {
	for i := index; i <= l.last; i++ {
		delete(l.entries, i)
	}
	l.last = min(l.last, index-1)
}

// appendEntries does what Figure 2 asks a receiver of AppendEntries to do with its log, and returns the last index that is now known
// to be equal to the leader's.
func (l *log) appendEntries(m *message.Message, now time.Duration) int {
	if len(m.Entries) > 0 { // many followers accept heartbeats without a look at their log
		l.last = max(l.last, m.Index) // entries before Index may have been seen in no message
	}
	if e, ok := l.entries[m.Index]; ok && e.Term != m.EntryTerm { // it was replaced, and others before it may have been
		for i := range m.Index + 1 {
			delete(l.entries, i)
		}
	}
	end := m.Index + len(m.Entries)
	for i, e := range m.Entries {
		l.set(m.Index+1+i, logged{Entry: e, at: now})
	}
	if end < l.last {
		l.cut, l.cutAt = now, end
	}
	return end
}

// install replaces the log by a snapshot, except for entries behind it that belong to it. term is 0 if it isn't known.
func (l *log) install(index, term int, now time.Duration) {
	if index <= l.base {
		return
	}
	if e, ok := l.entries[index]; term != 0 && (!ok || e.Term != term) {
		l.truncate(index)
		l.entries[index] = logged{Entry: message.Entry{Term: term}, at: now}
	}
	l.base, l.last = index, max(l.last, index)
}

// has reports whether the log contains an entry, as far as messages tell.
func (l *log) has(p position) bool {
	e, ok := l.entries[p.index]
	return p.index < l.base || p.index <= l.last && (!ok || e.Term == p.term)
}

// restart begins with the snapshot that was saved last, or none. It removes entries that the member need not have saved: those that it
// wrote as leader, and did not commit.
func (l *log) restart(snapshot, commit int) {
	l.base = snapshot
	for i := max(commit, l.base) + 1; i <= l.last; i++ {
		if l.entries[i].own {
			l.truncate(i)
		}
	}
}
