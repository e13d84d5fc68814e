package mvcc

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
)

// Change is a version of a key, as etcd keeps it on disk. A deletion has only Key, ModRevision and Sub.
type Change struct {
	kv.KeyValue
	// Sub is the sub-revision: the position of the change among those of its revision, from 0.
	Sub int64
}

// Deletion reports whether the change deletes its key.
func (c *Change) Deletion() bool { return c.Version == 0 }

// Versions iterates over all versions that are kept, in strictly ascending order of revision and sub-revision. The
// store must not be changed during the iteration, but a clone may be.
func (s *Store) Versions() iter.Seq[Change] {
	return func(yield func(Change) bool) {
		var last Change
		older := slices.SortedStableFunc(s.versionsBeforeCompaction(), byRevision)
		for _, part := range []iter.Seq[*version]{slices.Values(older), s.changes(0)} {
			for v := range part {
				c := Change{v.keyValue(), v.sub}
				if c.ModRevision == last.ModRevision { // a snapshot may omit sub-revisions
					c.Sub = max(c.Sub, last.Sub+1)
				}
				last = c
				if !yield(c) {
					return
				}
			}
		}
	}
}

// versionsBeforeCompaction iterates, in key order, over the surviving versions older than the compacted revision.
func (s *Store) versionsBeforeCompaction() iter.Seq[*version] {
	return func(yield func(*version) bool) {
		for newest := range s.index.scan(kv.Prefix("")) {
			if v := newest.liveAt(s.compacted); v != nil && v.mod < s.compacted && !yield(v) {
				return
			}
		}
	}
}

// byRevision orders versions by mod revision, and then by sub-revision.
func byRevision(a, b *version) int {
	return cmp.Or(cmp.Compare(a.mod, b.mod), cmp.Compare(a.sub, b.sub))
}

// Rebuild builds a store from a history of changes and the compacted revision, which is -1 if there was no compaction.
// The history may still contain versions that the compaction removes, and must be complete after the compacted
// revision. Rebuild returns the first error that history yields, or one that names the first impossible change.
func Rebuild(history iter.Seq2[Change, error], compacted kv.Revision) (*Store, error) {
	if compacted < neverCompacted || compacted > math.MaxInt64/2 {
		return nil, say.Errorf("a compaction at revision %d", compacted)
	}

	s := New()
	// This placeholder ends revision 1, the empty store, so the first change must have a later revision.
	last := &version{mod: 1, sub: maxSubRevision}
	s.revision = max(compacted, 1)
	for c, err := range history {
		if err != nil {
			return nil, err
		}

		p := s.index.find(c.Key)
		v := &version{key: c.Key, mod: c.ModRevision, sub: c.Sub, older: p.newest()}
		if !c.Deletion() {
			v.value = c.Value
			v.create = c.CreateRevision
			v.number = c.Version
			v.lease = c.Lease
		}
		if why := describeInconsistency(v, last, compacted); why != "" {
			return nil, say.Errorf("the change of the key %q at revision %d: %s", v.key, v.mod, why)
		}

		s.add(p, v)
		s.revision = max(s.revision, v.mod)
		last = v
	}

	if compacted == neverCompacted {
		return s, nil
	}
	return s, s.compactAndReclaim(compacted)
}

// describeInconsistency returns why v can't directly follow prev in an MVCC history compacted at compactedRev, or ""
// if it can.
func describeInconsistency(v, prev *version, compactedRev kv.Revision) string {
	// These are the create revision and the version that a put must have.
	create := v.mod
	number := int64(1)
	if v.older.live() {
		create = v.older.create
		number = v.older.number + 1
	}

	switch {
	case v.key == "":
		return "the key is empty"
	case v.sub < 0 || v.sub > maxSubRevision || byRevision(prev, v) >= 0:
		return "it is out of order"
	case v.number != 0 && !v.plausible():
		return say.Sprintf("it has version %d and create revision %d", v.number, v.create)
	case v.mod <= compactedRev:
		return "" // its predecessors may have been compacted
	case v.mod > max(prev.mod, compactedRev)+1,
		v.mod > prev.mod && v.sub != 0,
		v.mod == prev.mod && v.sub != prev.sub+1:
		return "a change before it is missing"
	case !v.live() && !v.older.live():
		return "it deletes a key that does not exist"
	case v.live() && v.older.live() && v.older.mod == v.mod:
		return "it is a second put"
	case v.live() && (v.create != create || v.number != number):
		return say.Sprintf("it has version %d and create revision %d, expected %d and %d",
			v.number, v.create, number, create)
	}
	return ""
}
