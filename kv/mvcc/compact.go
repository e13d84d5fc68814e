package mvcc

import (
	"math"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// compact discards the history before revision r. From now on nothing can observe that history, and Size excludes it.
// Reclaim frees its memory. The cost depends only on the number of changes at r and at the previous compaction.
func (s *Store) compact(r kv.Revision) error {
	switch {
	case r <= s.compacted:
		return kv.ErrCompacted
	case r > s.revision:
		return kv.ErrFutureRevision
	}

	// Both sums count from the start of the changelog, so their difference is what this compaction discards.
	before, _ := s.log.garbageAt(s.compacted)
	after, superseded := s.log.garbageAt(r)
	s.size -= after - before
	s.compacted = r
	s.superseded = superseded // changes at r that their own transaction overwrote; watches no longer see them

	s.deletionBytes = 0
	for v := range s.changes(r) {
		if v.mod > r {
			break
		}
		s.deletionBytes += v.deletionBytes()
	}
	return nil
}

// CompactableBytes returns by how much a compaction at revision r would reduce Size less DeletionBytes.
func (s *Store) CompactableBytes(r kv.Revision) int64 {
	trial := *s          // compact changes nothing that the copy shares
	_ = trial.compact(r) // a compaction that fails frees nothing
	return (s.size - s.deletionBytes) - (trial.size - trial.deletionBytes)
}

// compactAndReclaim compacts at revision r, and frees the memory at once.
func (s *Store) compactAndReclaim(r kv.Revision) error {
	err := s.compact(r)
	s.Reclaim(math.MaxInt)
	return err
}

// BumpRevision adds n > 0 to the revision and compacts at the result. A store restored from a backup then reuses no
// revision that clients may have seen after the backup was taken.
func (s *Store) BumpRevision(n kv.Revision) error {
	s.revision += n
	return s.compactAndReclaim(s.revision)
}

// Follow renumbers the store's revisions, so that it can replace a store that has reached the revision last. No key has
// one of that store's revisions afterward, and its watchers find their history compacted. The revisions keep their
// order, and the history stays readable, but the gaps before it are closed. They may span an earlier jump, which would
// otherwise be added to this one.
//
// The store must never have been cloned, and must have no memory to reclaim, because it is changed in place.
func (s *Store) Follow(last kv.Revision) {
	// These are all the revisions that occur up to the beginning of the history.
	oldest := max(s.compacted, 1)
	early := []kv.Revision{oldest}
	for head := range s.index.scan(kv.Prefix("")) {
		if v := head.liveAt(oldest); v != nil {
			early = append(early, v.create, v.mod)
		}
	}
	slices.Sort(early)
	early = slices.Compact(early)

	renumber := func(r *kv.Revision) {
		rank, _ := slices.BinarySearch(early, min(*r, oldest))
		// A watcher that is up to date needs last+1, so that revision must be gone too.
		*r = last + 2 + kv.Revision(rank) + max(0, *r-oldest)
	}

	s.compacted = oldest
	renumber(&s.revision)
	renumber(&s.compacted)
	s.reclaimed = s.compacted
	treeOf(&s.index).Ascend(func(c treeItem) bool {
		renumber(&c.lastMod)
		for _, v := range c.heads {
			for ; v != nil; v = v.older {
				renumber(&v.mod)
				if v.live() {
					renumber(&v.create)
				}
			}
		}
		return true
	})
}

// garbageAt returns the size of the versions that a compaction at r discards, and the sub-revisions of the changes at r
// that are among them, because the same transaction changed their key again.
func (l *changelog) garbageAt(r kv.Revision) (bytes int64, superseded map[int64]bool) {
	first := l.search(r)
	bytes = l.garbageBefore(first)

	// The changes at r survive, but the versions that they replace don't.
	for v := range l.from(first) {
		switch {
		case v.mod > r:
			return bytes, superseded
		case v.older != nil && v.older.mod == r:
			if superseded == nil {
				superseded = map[int64]bool{}
			}
			superseded[v.older.sub] = true
			bytes += v.older.size()
		case v.older.live():
			bytes += v.older.size()
		}
	}
	return bytes, superseded
}

// Reclaiming reports whether the store still holds compacted versions in memory.
func (s *Store) Reclaiming() bool { return s.reclaimed < s.compacted }

// Reclaim continues to free the memory of compacted versions, and visits at most maxChanges changes. It has no other
// observable effect.
func (s *Store) Reclaim(maxChanges int) {
	for maxChanges > 0 && s.Reclaiming() {
		if s.rewrite == nil {
			// Replay the changelog into a second index and log, without the compacted versions. That may take many
			// calls.
			s.rewrite = &rewrite{at: s.compacted, superseded: s.superseded, index: s.index.clone()}
		}

		w := s.rewrite
		for v := range s.log.from(w.next) {
			if maxChanges == 0 {
				return
			}
			w.add(v, s.reclaimed)
			w.next++
			maxChanges--
		}

		// The rewrite has caught up.
		s.index = w.index
		s.log = w.log
		s.reclaimed = w.at
		s.rewrite = nil
	}
}

// rewrite is a second index and changelog, without compacted versions, which replace those of the store when they have
// caught up with it. Versions are immutable and link to their predecessors, so those that survive must be copied.
type rewrite struct {
	// at and superseded are Store.compacted and Store.superseded when the rewrite began.
	at         kv.Revision
	superseded map[int64]bool
	// index begins as a clone, which is right for the keys that have no change in the changelog.
	index index
	log   changelog
	// next is the position in the store's changelog of the next change to add.
	next int
}

// add replays v, a change of the store's changelog, which begins at revision logStart.
func (w *rewrite) add(v *version, logStart kv.Revision) {
	p := w.index.find(v.key)
	newest := p.newest()
	older := v.older

	// Decide whether v survives the compaction, and which version then precedes it.
	switch {
	case v.mod > w.at:
		if older != nil && older.mod >= logStart {
			older = newest // the predecessor has been replayed
		}
	case newest != nil && v.mod < newest.mod && newest.mod <= w.at, v.mod == w.at && w.superseded[v.sub]:
		return // a later change replaces it
	case v.mod < w.at && !v.live(): // an old deletion: the key is gone
		if p.found {
			w.index.remove(p)
		}
		return
	default:
		older = nil // v is the oldest version that its key keeps
	}

	if older != v.older {
		// Versions are immutable, because clones share them.
		relinked := *v
		relinked.older = older
		v = &relinked
	}
	if v != newest {
		w.index.put(p, v)
	}
	// The new changelog starts at the compacted revision. Older survivors are only in the index.
	if v.mod >= w.at {
		w.log.append(v)
	}
}

// clone returns an independent copy in constant time. w may be nil.
func (w *rewrite) clone() *rewrite {
	if w == nil {
		return nil
	}
	c := *w
	c.index = w.index.clone()
	c.log = w.log.clone()
	return &c
}
