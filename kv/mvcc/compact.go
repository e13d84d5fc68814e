package mvcc

import "github.com/castaway-kv/castaway/kv"

// compact removes all states before a revision. The cost depends on the number of changes
// since the last compaction, not on the number of keys. Only keys that changed since then,
// at or before the revision, can have something to remove.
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

// compaction is a compaction in progress. A key keeps its versions after the revision and
// one base below them: the version at that time, unless it is a deletion at an earlier
// revision. Links never change. So if older versions below a base must be removed, the base
// and the versions that link to it are copied. The originals belong to clones.
type compaction struct {
	store *Store
	at    kv.Revision
	// bases contains the base of each key that was trimmed, or nil if it has none.
	bases map[string]*version
	// copies maps replaced versions to new ones.
	copies map[*version]*version
}

// trim removes the versions that the key need not keep.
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

// free subtracts v and all older versions from the size.
func (c *compaction) free(v *version) {
	for ; v != nil; v = v.older {
		c.store.size -= v.size()
	}
}

// relink copies the versions from v down to the one above base, and links the last one to
// kept instead of base.
func (c *compaction) relink(v, base, kept *version) *version {
	var chain []*version
	for ; v != base; v = v.older {
		chain = append(chain, v)
	}
	below := kept
	for i := len(chain) - 1; i >= 0; i-- {
		below = c.copy(chain[i], below)
	}
	return below
}

func (c *compaction) copy(v, older *version) *version {
	w := *v
	w.older = older
	c.copies[v] = &w
	return &w
}

// rebuildLog returns the log after the compaction: the later changes, and those at the revision
// itself that are still the current state there.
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
