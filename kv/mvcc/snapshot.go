package mvcc

import (
	"io"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/blocks"
	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
)

// A snapshot is a stream of blocks (see package blocks) with the following contents.
// Revisions, numbers and leases are integers; leases are converted to uint64.
//
//	revision, compacted+1
//	kept · key value create mod number lease …  before the compacted revision, by key
//	kept · key value create mod number lease, or
//	delete · key …                                changes at the compacted revision
//	put  · key value lease, or
//	delete · key …                                changes after it; in front of those of
//	next                                        each revision
//
// Each of the three lists ends with tagEnd. In the first two, "sub · number" precedes an element whose sub-revision
// is not 0. The other fields of a change after the compacted revision are derived from earlier changes. So equal
// stores have equal snapshots, and there is little redundancy that could be inconsistent.
//
// Version 2 has the same contents. It is used if a key has had more puts than its revisions would allow, as it can
// after Follow, because releases that know only version 1 would call such a snapshot damaged.
const (
	snapshotKind      = "castaway store"
	snapshotVersion   = 1
	renumberedVersion = 2
)

// These tags identify the type of each record in a snapshot of the store.
const (
	tagEnd = iota
	tagKept
	tagPut
	tagDelete
	tagNextRevision
	tagSubRevision
)

// ErrDamaged is returned when the input is not a valid snapshot. Errors that wrap it name the block and the byte, and
// say what is wrong.
var ErrDamaged = blocks.ErrDamaged

// ErrUnknownVersion is returned for a snapshot in a format that this version of Castaway doesn't know.
var ErrUnknownVersion = blocks.ErrUnknownVersion

// Save writes the store, with all revisions that are kept, in the format of Restore. To
// continue using the store at the same time, save a Clone. Save only returns errors of w.
func (s *Store) Save(w io.Writer) error {
	_, err := s.SaveIndexed(w)
	return err
}

// SaveIndexed is like Save, and also returns the index that Salvage needs.
func (s *Store) SaveIndexed(w io.Writer) (index []uint64, err error) {
	version := byte(snapshotVersion)
	for newest := range s.index.scan(kv.Prefix("")) {
		if v := newest.liveAt(s.compacted); v != nil && v.isRenumbered() {
			version = renumberedVersion
			break
		}
	}

	b := blocks.NewWriter(w, snapshotKind, version)
	b.Uvarint(uint64(s.revision))
	// compacted is -1 if there was no compaction, and the offset keeps it from being negative.
	b.Uvarint(uint64(s.compacted + 1))
	s.saveBeforeCompaction(b)
	s.saveAtCompaction(b)
	s.saveAfterCompaction(b)
	err = b.Close()
	return append(b.Index(), uint64(s.revision)), err
}

// saveBeforeCompaction writes the snapshot section with the surviving versions older than the compacted revision.
func (s *Store) saveBeforeCompaction(b *blocks.Writer) {
	for v := range s.versionsBeforeCompaction() {
		saveKept(b, v)
	}
	b.Uvarint(tagEnd)
}

// saveAtCompaction writes the surviving versions whose mod revision equals the compacted revision.
func (s *Store) saveAtCompaction(b *blocks.Writer) {
	for v := range s.changes(s.compacted) {
		if v.mod > s.compacted {
			break
		}
		saveKept(b, v)
	}
	b.Uvarint(tagEnd)
}

// saveAfterCompaction writes the changes after the compacted revision.
func (s *Store) saveAfterCompaction(b *blocks.Writer) {
	revision := s.compacted
	for v := range s.changes(s.compacted + 1) {
		b.Mark()
		if v.mod > revision {
			b.Uvarint(tagNextRevision)
			revision = v.mod
		}

		if !v.live() {
			b.Uvarint(tagDelete)
			b.Text(v.key)
			continue
		}
		b.Uvarint(tagPut)
		b.Text(v.key)
		b.Text(v.value)
		b.Uvarint(uint64(v.lease))
	}
	b.Uvarint(tagEnd)
}

// saveKept writes v, a version that survived compaction, with all its metadata, which can't be derived from history.
func saveKept(b *blocks.Writer, v *version) {
	b.Mark()
	if v.sub != 0 {
		b.Uvarint(tagSubRevision)
		b.Uvarint(uint64(v.sub))
	}

	if !v.live() {
		b.Uvarint(tagDelete)
		b.Text(v.key)
		return
	}
	b.Uvarint(tagKept)
	b.Text(v.key)
	b.Text(v.value)
	b.Uvarint(uint64(v.create))
	b.Uvarint(uint64(v.mod))
	b.Uvarint(uint64(v.number))
	b.Uvarint(uint64(v.lease))
}

// Restore reads a store that Save wrote, without reading past its end. If the snapshot is damaged or
// incomplete, the error wraps ErrDamaged. It can also wrap ErrUnknownVersion or an error of r.
func Restore(r io.Reader) (*Store, error) {
	b := blocks.NewReader(r, snapshotKind, snapshotVersion, renumberedVersion)
	l := loader{Reader: b, store: New()}
	l.load()
	if err := b.Close(); err != nil {
		return nil, err
	}
	return l.store, nil
}

// loader fills a store from a snapshot. Its reader remembers the first error. After that, all tags read as tagEnd.
type loader struct {
	*blocks.Reader
	store *Store
}

// load reads the whole snapshot into l.store. It records errors in l.Reader.
func (l *loader) load() {
	// Uvarint's argument is an upper limit. This one leaves room for revision+1 below.
	revision := kv.Revision(l.Uvarint(math.MaxInt64 - 1))
	if revision < 1 {
		l.Fail("revision %d, expected at least 1", revision)
	}

	s := l.store
	// The compacted revision is saved plus one, because -1 means that there was no compaction.
	s.compacted = kv.Revision(l.Uvarint(uint64(revision+1))) - 1
	s.reclaimed = s.compacted

	l.loadBeforeCompaction()
	l.loadAtCompaction()
	// The remaining changes are replayed from the compacted revision, or from the empty store at revision 1.
	s.revision = max(s.compacted, 1)
	l.loadAfterCompaction()
	if s.revision != revision {
		l.Fail("changes up to revision %d, expected %d", s.revision, revision)
	}
}

// loadBeforeCompaction reads the snapshot section with the surviving versions older than the compacted revision.
func (l *loader) loadBeforeCompaction() {
	last := ""
	for tag, sub := l.readTagWithSub(tagKept); tag != tagEnd; tag, sub = l.readTagWithSub(tagKept) {
		key := l.readKey()
		if l.Err() == nil && key <= last {
			l.Fail("the key %q after %q", key, last)
			return
		}
		last = key

		if v := l.readKeptVersion(key, sub); v.mod >= l.store.compacted {
			l.Fail("mod revision %d, expected one before %d", v.mod, l.store.compacted)
		} else {
			l.add(v)
		}
	}
}

// readKeptVersion reads the value and metadata of a version of key that survived compaction. sub is its sub-revision.
func (l *loader) readKeptVersion(key string, sub int64) *version {
	v := &version{
		key: key, value: l.readString(), create: l.readRevision(), mod: l.readRevision(),
		number: int64(l.readRevision()), lease: l.readLeaseID(), sub: sub,
	}
	if !v.plausible() || (v.isRenumbered() && l.Version == snapshotVersion) {
		l.Fail("version %d of the key %q, created at revision %d and changed at %d", v.number, v.key, v.create, v.mod)
	}
	return v
}

// loadAtCompaction reads the snapshot section with the versions whose mod revision equals the compacted revision.
func (l *loader) loadAtCompaction() {
	at := l.store.compacted
	next := func() (tag uint64, sub int64) { return l.readTagWithSub(tagKept, tagDelete) }
	for tag, sub := next(); tag != tagEnd; tag, sub = next() {
		// v is a tombstone, unless the tag says that a value follows.
		v := &version{key: l.readKey(), mod: at, sub: sub}
		if tag == tagKept {
			v = l.readKeptVersion(v.key, sub)
		}

		// Revision 1 is the empty store, so no change has a revision below 2.
		switch {
		case v.mod != at || at < 2:
			l.Fail("a change at revision %d among those at the compacted revision %d", v.mod, at)
		case l.store.index.get(v.key) != nil:
			l.Fail("the key %q a second time", v.key)
		case l.add(v):
			l.store.log.append(v)
			l.store.deletionBytes += v.deletionBytes()
		}
	}
}

// loadAfterCompaction reads the changes after the compacted revision.
func (l *loader) loadAfterCompaction() {
	w := writer{store: l.store}
	next := func() uint64 { return l.readTag(tagPut, tagDelete, tagNextRevision) }
	tag := l.readTag(tagNextRevision)
	for tag != tagEnd {
		// Replay the changes of one revision.
		for tag = next(); tag == tagPut || tag == tagDelete; tag = next() {
			l.loadChange(&w, tag)
		}
		if w.changes == 0 {
			l.Fail("revision %d has no change", w.nextRevision())
		}
		l.store.revision = w.revision()
		w.changes = 0
	}
}

// loadChange reads a put or a deletion from the snapshot, depending on tag, and replays it through w.
func (l *loader) loadChange(w *writer, tag uint64) {
	key := l.readKey()
	p := l.store.index.find(key)
	old := p.newest()

	switch {
	case tag == tagDelete && !old.live():
		l.Fail("a deletion of the key %q, which does not exist", key)
	case tag == tagDelete:
		w.remove(p)
	case old.live() && old.mod == w.nextRevision():
		l.Fail("a second put of the key %q at revision %d", key, w.nextRevision())
	default:
		put := kv.PutRequest{Key: key, Value: l.readString(), Lease: l.readLeaseID()}
		if l.Err() == nil {
			w.put(put)
		}
	}
}

// add inserts v, the oldest version of its key, into the store being restored. If reading the snapshot has already
// failed, it does nothing and returns false.
func (l *loader) add(v *version) bool {
	if l.Err() != nil {
		return false
	}
	l.store.index.put(l.store.index.find(v.key), v)
	l.store.size += v.size()
	return true
}

// readTag reads the type tag of the next snapshot item. It records an error unless the tag is tagEnd or in
// allowedTags.
func (l *loader) readTag(allowedTags ...uint64) uint64 {
	return l.expectTag(l.Uvarint(tagNextRevision), allowedTags)
}

// readTagWithSub reads the type tag of the next snapshot item, and the sub-revision that may precede it. It records an
// error unless the tag is tagEnd or one of the expected tags.
func (l *loader) readTagWithSub(expected ...uint64) (tag uint64, sub int64) {
	if tag = l.Uvarint(tagSubRevision); tag != tagSubRevision {
		return l.expectTag(tag, expected), 0
	}

	sub = int64(l.Uvarint(maxSubRevision))
	tag = l.readTag(expected...)
	// Save omits a sub-revision of 0, and never writes one at the end of a list.
	if sub == 0 || tag == tagEnd {
		l.Fail("the sub-revision %d before the tag %d", sub, tag)
	}
	return tag, sub
}

// expectTag validates the type tag of a snapshot item. It returns tag if that is tagEnd or in allowedTags. Otherwise
// it records an error and returns tagEnd.
func (l *loader) expectTag(tag uint64, allowedTags []uint64) uint64 {
	if tag == tagEnd || slices.Contains(allowedTags, tag) {
		return tag
	}
	l.Fail("the tag %d, expected %d or one of %s", tag, tagEnd, say.List("%d", allowedTags))
	return tagEnd
}

// readKey reads a key from the snapshot, and records an error if it is empty.
func (l *loader) readKey() string {
	key := l.readString()
	if key == "" {
		l.Fail("an empty key")
	}
	return key
}

// maxStringLen bounds a key or a value. Request limits don't apply here, because they may change across restarts.
const maxStringLen = 1 << 30

// readString reads a length-prefixed string from the snapshot.
func (l *loader) readString() string { return l.Text(maxStringLen) }

func (l *loader) readRevision() kv.Revision { return kv.Revision(l.Uvarint(math.MaxInt64)) }

func (l *loader) readLeaseID() kv.LeaseID { return kv.LeaseID(l.Uvarint(math.MaxUint64)) }
