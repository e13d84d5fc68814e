package mvcc

import "github.com/castaway-kv/castaway/kv"

// compact discards the history before revision r. It visits only the keys that changed since the last compaction.
func (s *Store) compact(r kv.Revision) error {
	switch {
	case r <= s.compacted:
		return kv.ErrCompacted
	case r > s.revision:
		return kv.ErrFutureRevision
	}
	c := compaction{store: s, at: r, bases: map[string]*version{}, copies: map[*version]*version{}}
	for v := range s.changes(0) {
		if v.mod > r {
			break
		}
		if _, done := c.bases[v.key]; !done {
			c.trim(v.key)
		}
	}
	s.log = c.rebuildLog()
	s.compacted = r
	return nil
}

// BumpRevision adds n > 0 to the revision and compacts at the result. A store restored from a backup then reuses no
// revision that clients may have seen after the backup was taken.
func (s *Store) BumpRevision(n kv.Revision) error {
	s.revision += n
	return s.compact(s.revision)
}

// compaction is the state of a compaction in progress. Each key keeps its versions after the compaction revision, plus
// the version visible at that revision (its base), unless that is an older tombstone. Clones share versions, so a
// version chain is shortened by copying the part that survives.
type compaction struct {
	store *Store
	at    kv.Revision
	// bases maps each key compacted so far to its one surviving version at or before the compaction revision, or nil
	// if there is none.
	bases map[string]*version
	// copies maps a key version to the copy that replaces it. Versions are immutable, so compaction must copy one to
	// unlink its predecessors.
	copies map[*version]*version
}

// trim drops the versions of key that are not visible at or after the compaction revision.
func (c *compaction) trim(key string) {
	p := c.store.index.find(key)
	newest := p.newest()
	base := newest.newestAt(c.at)
	c.free(base.older)
	kept := base
	switch {
	case !base.live() && base.mod < c.at:
		c.store.size -= base.size()
		kept = nil
	case base.older != nil:
		kept = c.copy(base, nil)
	}
	c.bases[key] = kept
	switch {
	case kept == base:
	case newest != base:
		c.store.index.put(p, c.relink(newest, base, kept))
	case kept != nil:
		c.store.index.put(p, kept)
	default:
		c.store.index.remove(p)
	}
}

// free subtracts v and all older versions of its key from the store's size.
func (c *compaction) free(v *version) {
	for ; v != nil; v = v.older {
		c.store.size -= v.size()
	}
}

// relink copies a key's linked list of versions from v back to oldTail, exclusive. It links the oldest copy to
// newTail, and returns the head of the new list.
func (c *compaction) relink(v, oldTail, newTail *version) *version {
	var chain []*version
	for ; v != oldTail; v = v.older {
		chain = append(chain, v)
	}
	below := newTail
	for i := len(chain) - 1; i >= 0; i-- {
		below = c.copy(chain[i], below)
	}
	return below
}

// copy returns a copy of v whose predecessor is prevVersion. It records in c.copies that the copy replaces v.
func (c *compaction) copy(v, prevVersion *version) *version {
	w := *v
	w.older = prevVersion
	c.copies[v] = &w
	return &w
}

// rebuildLog returns a changelog of the surviving versions written at or after the compaction revision.
func (c *compaction) rebuildLog() (l changelog) {
	for v := range c.store.changes(c.at) {
		w, copied := c.copies[v]
		if !copied {
			w = v
		}
		if v.mod > c.at || c.bases[v.key] == w {
			l.append(w)
		}
	}
	return l
}
