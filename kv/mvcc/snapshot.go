package mvcc

import (
	"io"
	"math"

	"github.com/castaway-kv/castaway/internal/blocks"
	"github.com/castaway-kv/castaway/kv"
)

// A snapshot is a stream of blocks (see package blocks) with the following contents.
// Revisions, numbers and leases are integers; leases are converted to uint64.
//
//	revision, compacted+1
//	kept · key value create mod number lease …  before the compacted revision, by key
//	kept · key value create mod number lease, or
//	gone · key …                                changes at the compacted revision
//	put  · key value lease, or
//	gone · key …                                changes after it; in front of those of
//	next                                        each revision
//
// Each of the three lists ends with end. In the first two, "sub · number" stands before an
// element whose sub-revision is not 0. The other fields of a change after the compacted
// revision follow from the changes before it. So equal stores have equal snapshots, and a
// snapshot can hardly contradict itself.
const (
	snapshotKind    = "castaway store"
	snapshotVersion = 1
)

// The marks before each element of a list.
const (
	markEnd = iota
	markKept
	markPut
	markGone
	markNext
	markSub
)

// ErrDamaged: the bytes are not a valid snapshot. Errors that wrap it name the block and
// the byte, and say what is wrong.
var ErrDamaged = blocks.ErrDamaged

// Save writes the store, with all revisions that are kept, in the format of Restore. To
// continue using the store at the same time, save a Clone. Save only returns errors of w.
func (s *Store) Save(w io.Writer) error {
	b := blocks.NewWriter(w, snapshotKind, snapshotVersion)
	b.Uvarint(uint64(s.revision))
	b.Uvarint(uint64(s.compacted + 1))
	s.saveBefore(b)
	s.saveAt(b)
	s.saveAfter(b)
	return b.Close()
}

// saveBefore writes the versions from before the compacted revision.
func (s *Store) saveBefore(b *blocks.Writer) {
	for v := range s.survivors() {
		saveKept(b, v)
	}
	b.Uvarint(markEnd)
}

// saveAt writes the remaining changes at the compacted revision.
func (s *Store) saveAt(b *blocks.Writer) {
	for v := range s.changes(s.compacted) {
		if v.mod > s.compacted {
			break
		}
		saveKept(b, v)
	}
	b.Uvarint(markEnd)
}

// saveAfter writes the changes after the compacted revision.
func (s *Store) saveAfter(b *blocks.Writer) {
	revision := s.compacted
	for v := range s.changes(s.compacted + 1) {
		if v.mod > revision {
			b.Uvarint(markNext)
			revision = v.mod
		}
		if !v.live() {
			b.Uvarint(markGone)
			b.Text(v.key)
			continue
		}
		b.Uvarint(markPut)
		b.Text(v.key)
		b.Text(v.value)
		b.Uvarint(uint64(v.lease))
	}
	b.Uvarint(markEnd)
}

// saveKept writes a version from the compacted revision or before.
func saveKept(b *blocks.Writer, v *version) {
	if v.sub != 0 {
		b.Uvarint(markSub)
		b.Uvarint(uint64(v.sub))
	}
	if !v.live() {
		b.Uvarint(markGone)
		b.Text(v.key)
		return
	}
	b.Uvarint(markKept)
	b.Text(v.key)
	b.Text(v.value)
	b.Uvarint(uint64(v.create))
	b.Uvarint(uint64(v.mod))
	b.Uvarint(uint64(v.number))
	b.Uvarint(uint64(v.lease))
}

// Restore reads a store that Save wrote, and not a byte more. If the snapshot is damaged or
// incomplete, the error wraps ErrDamaged. Other errors are those of r.
func Restore(r io.Reader) (*Store, error) {
	b := blocks.NewReader(r, snapshotKind, snapshotVersion)
	l := loader{Reader: b, store: New()}
	l.load()
	if err := b.Close(); err != nil {
		return nil, err
	}
	return l.store, nil
}

// loader fills a store from a snapshot. Its reader remembers the first error. After that,
// all marks are markEnd.
type loader struct {
	*blocks.Reader
	store *Store
}

func (l *loader) load() {
	revision := kv.Revision(l.Uvarint(math.MaxInt64 - 1))
	if revision < 1 {
		l.Fail("revision %d, expected at least 1", revision)
	}
	s := l.store
	s.compacted = kv.Revision(l.Uvarint(uint64(revision+1))) - 1
	l.loadKept()
	l.loadCompacted()
	s.revision = max(s.compacted, 1)
	l.loadChanges()
	if s.revision != revision {
		l.Fail("changes up to revision %d, expected %d", s.revision, revision)
	}
}

// loadKept reads the versions from before the compacted revision.
func (l *loader) loadKept() {
	last := ""
	for mark, sub := l.subMark(markKept); mark != markEnd; mark, sub = l.subMark(markKept) {
		key := l.key()
		if l.Err() == nil && key <= last {
			l.Fail("the key %q after %q", key, last)
			return
		}
		last = key
		if v := l.kept(key, sub); v.mod >= l.store.compacted {
			l.Fail("mod revision %d, expected one before %d", v.mod, l.store.compacted)
		} else {
			l.add(v)
		}
	}
}

// kept reads the part after the key.
func (l *loader) kept(key string, sub int64) *version {
	v := &version{
		key: key, value: l.text(), create: l.revision(), mod: l.revision(),
		number: int64(l.revision()), lease: l.lease(), sub: sub,
	}
	if !v.plausible() {
		l.Fail("version %d of the key %q, created at revision %d and changed at %d", v.number, v.key, v.create, v.mod)
	}
	return v
}

// loadCompacted reads the remaining changes at the compacted revision.
func (l *loader) loadCompacted() {
	at := l.store.compacted
	for mark, sub := l.subMark(markKept, markGone); mark != markEnd; mark, sub = l.subMark(markKept, markGone) {
		v := &version{key: l.key(), mod: at, sub: sub}
		if mark == markKept {
			v = l.kept(v.key, sub)
		}
		switch {
		case v.mod != at || at < 2:
			l.Fail("a change at revision %d among those at the compacted revision %d", v.mod, at)
		case l.store.index.get(v.key) != nil:
			l.Fail("the key %q a second time", v.key)
		case l.add(v):
			l.store.log.append(v)
		}
	}
}

// loadChanges reads the changes after the compacted revision.
func (l *loader) loadChanges() {
	w := writer{store: l.store}
	mark := l.mark(markNext)
	for mark != markEnd {
		for mark = l.mark(markPut, markGone, markNext); mark == markPut || mark == markGone; mark = l.mark(markPut, markGone, markNext) {
			l.change(&w, mark)
		}
		if w.changes == 0 {
			l.Fail("revision %d has no change", w.next())
		}
		l.store.revision = w.revision()
		w.changes = 0
	}
}

// change reads one change after the compacted revision and applies it.
func (l *loader) change(w *writer, mark uint64) {
	key := l.key()
	p := l.store.index.find(key)
	old := p.newest()
	switch {
	case mark == markGone && !old.live():
		l.Fail("a deletion of the key %q, which is not there", key)
	case mark == markGone:
		w.remove(p)
	case old.live() && old.mod == w.next():
		l.Fail("a second put of the key %q at revision %d", key, w.next())
	default:
		put := kv.PutRequest{Key: key, Value: l.text(), Lease: l.lease()}
		if l.Err() == nil {
			w.put(put)
		}
	}
}

// add adds a key's oldest version to the index. It returns false after an error.
func (l *loader) add(v *version) bool {
	if l.Err() != nil {
		return false
	}
	l.store.index.put(l.store.index.find(v.key), v)
	l.store.size += v.size()
	return true
}

// mark reads a mark, which must be markEnd or one of the expected ones.
func (l *loader) mark(expected ...uint64) uint64 { return l.expect(l.Uvarint(markNext), expected) }

// subMark is mark for lists in which a sub-revision can stand before an element.
func (l *loader) subMark(expected ...uint64) (mark uint64, sub int64) {
	if mark = l.Uvarint(markSub); mark != markSub {
		return l.expect(mark, expected), 0
	}
	sub, mark = int64(l.Uvarint(maxSub)), l.mark(expected...)
	if sub == 0 || mark == markEnd {
		l.Fail("the sub-revision %d before the mark %d", sub, mark)
	}
	return mark, sub
}

func (l *loader) expect(mark uint64, expected []uint64) uint64 {
	if mark == markEnd {
		return markEnd
	}
	for _, e := range expected {
		if mark == e {
			return mark
		}
	}
	l.Fail("the mark %d, expected %d or one of %d", mark, markEnd, expected)
	return markEnd
}

// key reads a key.
func (l *loader) key() string {
	key := l.text()
	if key == "" {
		l.Fail("an empty key")
	}
	return key
}

// maxText bounds a key or a value. The limits on requests may change between two starts, so they don't matter here.
const maxText = 1 << 30

// text reads a string.
func (l *loader) text() string { return l.Text(maxText) }

func (l *loader) revision() kv.Revision { return kv.Revision(l.Uvarint(math.MaxInt64)) }

func (l *loader) lease() kv.LeaseID { return kv.LeaseID(l.Uvarint(math.MaxUint64)) }
