package raft

import (
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/cow"
)

// log holds the uncompacted Raft entries, which follow the position base, and tracks which of them are on disk.
//
//	base │ 4 5 6 7 8 9
//	           ▲     last
//	        durable
//
// The base is at or before the end of the snapshot, because some entries that the snapshot
// includes are kept for followers that are slightly behind.
type log struct {
	// base is the position just before the first entry. Except after Node.Discard, it is never after the
	// snapshot's last entry (invariant 11).
	base    Position
	entries cow.Vector[Entry]
	// last is the position of the last entry, or base if there is none.
	last Position
	// durable is the index up to which all entries are on disk. It never exceeds the last index (invariant 4).
	durable Index
	// pending lists the WAL writes of log entries that have not been synced yet, oldest first.
	pending []pendingWrite
}

// pendingWrite is a write of entries that is not durable yet. A truncation shortens it, so that
// entries written later at the same indices are not considered durable when this write is.
type pendingWrite struct {
	number uint64
	last   Index
}

// first returns the index of the first entry.
func (l *log) first() Index { return l.base.Index + 1 }

// term returns the term of the entry at i, or false if the log does not contain it.
func (l *log) term(i Index) (Term, bool) {
	switch {
	case i == l.last.Index:
		return l.last.Term, true
	case i == l.base.Index:
		return l.base.Term, true
	case i < l.base.Index || i > l.last.Index:
		return 0, false
	}
	return l.at(i).Term, true
}

// at returns the entry at i, which must be in the log.
func (l *log) at(i Index) Entry { return l.entries.At(int(i - l.first())) }

// contains reports whether the log has an entry at p.Index with p.Term (§5.3).
func (l *log) contains(p Position) bool {
	t, ok := l.term(p.Index)
	return ok && t == p.Term
}

// slice returns up to limit entries from i on. It may return fewer, but at least one if there is any.
func (l *log) slice(i Index, limit int) []Entry {
	from := int(i - l.first())
	to := l.entries.Len()
	if from >= to {
		return nil
	}
	return l.entries.Slice(from, min(to, from+limit))
}

// between returns the entries in (afterIndex, lastIndex]. It copies them only if they are not contiguous in memory.
func (l *log) between(afterIndex, lastIndex Index) []Entry {
	if lastIndex < afterIndex { // an injected bug has truncated applied entries
		return nil
	}

	count := int(lastIndex - afterIndex)
	list := l.slice(afterIndex+1, count)
	for len(list) < count {
		next := afterIndex + 1 + Index(len(list))
		list = append(list, l.slice(next, count-len(list))...)
	}
	return list
}

// append adds entries to the in-memory log. The caller must persist them.
func (l *log) append(entries []Entry) {
	l.entries.Extend(entries)
	l.last = entries[len(entries)-1].Position()
}

// add adds e to the in-memory log. The caller must persist it.
func (l *log) add(e Entry) {
	l.entries.Append(e)
	l.last = e.Position()
}

// trackWrite records that the log will be durable up to lastIndex once the WAL write writeNumber is synced.
func (l *log) trackWrite(writeNumber uint64, lastIndex Index) {
	l.pending = append(l.pending, pendingWrite{writeNumber, lastIndex})
}

// dataSize returns the total payload bytes of the entries in (afterIndex, lastIndex].
func (l *log) dataSize(afterIndex, lastIndex Index) (sum int) {
	for afterIndex < lastIndex {
		part := l.slice(afterIndex+1, int(lastIndex-afterIndex))
		for i := range part {
			sum += len(part[i].Data)
		}
		afterIndex += Index(len(part))
	}
	return sum
}

// truncate removes the entries after lastIndex.
func (l *log) truncate(lastIndex Index) {
	t, _ := l.term(lastIndex)
	l.entries.Truncate(int(lastIndex - l.base.Index))
	l.last = Position{t, lastIndex}
	l.durable = min(l.durable, lastIndex)

	// Unfinished writes must not make the removed indexes durable: other entries may take their place.
	for k := len(l.pending) - 1; k >= 0 && l.pending[k].last > lastIndex; k-- {
		startsAfter := l.durable
		if k > 0 {
			startsAfter = l.pending[k-1].last
		}
		if startsAfter >= lastIndex {
			l.pending = l.pending[:k] // all entries of this write are gone
		} else {
			l.pending[k].last = lastIndex
		}
	}
}

// compact removes the entries up to i.
func (l *log) compact(i Index) {
	if i <= l.base.Index {
		return
	}
	t, _ := l.term(i)
	l.entries.Discard(int(i - l.base.Index))
	l.base = Position{t, i}
}

// reset empties the in-memory log, so that the next entry follows base. The caller must persist the change.
func (l *log) reset(base Position) { *l = log{base: base, last: base} }

// markDurable advances the durable index, given that every WAL write up to writeNumber is on disk.
func (l *log) markDurable(writeNumber uint64) {
	k := 0
	for k < len(l.pending) && l.pending[k].number <= writeNumber {
		l.durable = l.pending[k].last
		k++
	}
	l.pending = slices.Delete(l.pending, 0, k)
}

// writeCovering returns the Write.Number that makes the log durable up to index i, or 0 if it already is.
func (l *log) writeCovering(i Index) uint64 {
	if i <= l.durable {
		return 0
	}
	k := sort.Search(len(l.pending), func(k int) bool { return l.pending[k].last >= i })
	return l.pending[k].number
}

// conflictHint tells a leader where to retry after a log mismatch at index prev (§5.3). It returns the local term at
// prev with that term's first index. If the log ends before prev, it returns term 0 and the next free index.
func (l *log) conflictHint(prev Index) Position {
	if last := l.last.Index; prev > last {
		return Position{Index: last + 1}
	}
	t, _ := l.term(prev)
	return Position{t, l.firstOfTerm(t)}
}

// firstOfTerm returns the index of the first entry with term t or a later one.
func (l *log) firstOfTerm(t Term) Index {
	k := sort.Search(l.entries.Len(), func(k int) bool { return l.entries.At(k).Term >= t })
	return l.first() + Index(k)
}

// clone returns an independent copy of the log.
func (l *log) clone() log {
	c := *l
	c.entries = l.entries.Clone()
	c.pending = slices.Clone(l.pending)
	return c
}
