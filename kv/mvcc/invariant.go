package mvcc

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// CheckInvariants recomputes what s keeps incrementally, and returns an error if s is inconsistent or retains versions
// that it has reclaimed. It visits the whole store, so it is meant for tests and the fuzzer.
func CheckInvariants(s *Store) error {
	hasStaleRewrite := s.rewrite != nil && !s.Reclaiming()
	if s.reclaimed > s.compacted || s.compacted > s.revision || hasStaleRewrite {
		return fmt.Errorf("reclaimed up to %d, compacted at %d, at revision %d", s.reclaimed, s.compacted, s.revision)
	}
	if err := cmp.Or(s.index.check(), s.log.check(), s.checkVersions()); err != nil {
		return err
	}

	var size int64
	for c := range s.Versions() {
		size += int64(len(c.Key) + len(c.Value) + VersionOverhead)
	}
	if size != s.size {
		return fmt.Errorf("the store records a size of %d, but its versions have %d", s.size, size)
	}
	return nil
}

// check checks the invariants in the comment of index.
func (x *index) check() (err error) {
	// The first chunk has no predecessor. A length of chunkSize exempts it from the check for small neighbors.
	lastKey := ""
	lastLen := chunkSize
	treeOf(x).Ascend(func(c treeItem) bool {
		// Only the first chunk begins at "". Every other one begins after the last key so far.
		overlaps := c.low != "" && c.low <= lastKey
		if (lastKey == "") != (c.low == "") || overlaps {
			err = fmt.Errorf("a chunk begins at %q, after the key %q", c.low, lastKey)
		} else if max(lastLen, len(c.keys)) < chunkSize/4 {
			err = fmt.Errorf("neighboring chunks of %d and %d keys are not merged", lastLen, len(c.keys))
		} else if err = c.check(); err == nil {
			lastKey = c.keys[len(c.keys)-1]
			lastLen = len(c.keys)
		}
		return err == nil
	})
	return err
}

// check checks the chunk's size, the order of its keys, its last revision, and its bitmap of live keys.
func (c treeItem) check() error {
	if len(c.keys) == 0 || len(c.keys) > chunkSize || len(c.heads) != len(c.keys) {
		return fmt.Errorf("a chunk has %d keys and %d versions", len(c.keys), len(c.heads))
	}

	var live bitmap
	for i, key := range c.keys {
		outOfOrder := i > 0 && key <= c.keys[i-1]
		if key < c.low || outOfOrder || c.heads[i].key != key {
			return fmt.Errorf("the key %q is misplaced, or has a version of %q", key, c.heads[i].key)
		}
		if c.heads[i].mod > c.lastMod {
			return fmt.Errorf("the key %q has changed after %d, its chunk's last revision", key, c.lastMod)
		}
		// A version number of 0 marks a tombstone.
		if c.heads[i].number > 0 {
			live[i/64] |= 1 << (i % 64)
		}
	}

	if live != c.live {
		return fmt.Errorf("the chunk at %q records the live keys %x, but has %x", c.low, c.live, live)
	}
	if slices.ContainsFunc(c.keys[len(c.keys):cap(c.keys)], func(key string) bool { return key != "" }) {
		return fmt.Errorf("the chunk at %q retains removed keys", c.low)
	}
	return nil
}

// check checks the order, the running sums and the skip pointers of the changelog.
func (l *changelog) check() error {
	var garbage int64
	var last kv.Revision
	n := 0
	for v := range l.from(0) {
		if v.mod < last {
			return fmt.Errorf("the changelog has revision %d after %d", v.mod, last)
		}
		last = v.mod
		garbage += v.garbage()
		n++

		endsSegment := n%segmentSize == 0 && n <= l.sealedLen()
		if endsSegment && l.segment(n/segmentSize-1).garbage != garbage {
			return fmt.Errorf("the changelog has a wrong sum of garbage after %d changes", n)
		}
	}
	if n != l.len() || garbage != l.garbage {
		return fmt.Errorf("the changelog records %d changes and %d bytes of garbage, but has %d and %d",
			l.len(), l.garbage, n, garbage)
	}

	// The skip pointers must reach the oldest segment in a logarithmic number of jumps.
	jumps := 0
	for s := l.newest; s != nil && s.number > 0; s = s.jump {
		jumps++
		if jumps > bits.Len(uint(l.newest.number))+1 {
			return fmt.Errorf("the skip pointers of %d segments are too short", l.newest.number+1)
		}
	}
	return nil
}

// checkVersions checks each key's chain of versions, and that the changelog has exactly the unreclaimed ones.
func (s *Store) checkVersions() error {
	logged := make(map[*version]bool, s.log.len())
	for v := range s.log.from(0) {
		logged[v] = true
	}

	for newest := range s.index.scan(kv.Prefix("")) {
		for v := newest; v != nil; v = v.older {
			// puts is 0 for a tombstone. Each put takes a revision of its own, and the first write creates revision 2.
			puts := kv.Revision(v.number)
			badLink := v.older != nil && (v.older.mod > v.mod || v.older.key != v.key)
			badFirstPut := puts == 1 && v.create != v.mod
			hasTooManyPuts := v.isRenumbered() && v.create >= s.compacted
			badCreate := puts > 0 && (v.create < 2 || hasTooManyPuts || badFirstPut)
			switch {
			case v.mod > s.revision, badLink, badCreate:
				return fmt.Errorf("the version %+v is impossible", v.keyValue())
			case v.mod <= s.reclaimed && v.older != nil, v.mod < s.reclaimed && puts == 0:
				return fmt.Errorf("the key %q retains versions that were compacted at %d", v.key, s.reclaimed)
			case logged[v] != (v.mod >= s.reclaimed):
				return fmt.Errorf("the index and the changelog disagree on %q at revision %d", v.key, v.mod)
			}
			delete(logged, v)
		}
	}
	if len(logged) > 0 {
		return fmt.Errorf("the changelog has %d versions that the index lacks", len(logged))
	}
	return nil
}
