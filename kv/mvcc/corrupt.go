package mvcc

import "math"

// Corrupt flips a bit in the current value of a key and leaves all revisions as they are. Simulations use it to make
// the store of one member differ from the others. It returns false if there is no such key or its value is empty.
func (s *Store) Corrupt(key string) bool {
	// Finish any reclaiming first, because its second index could bring back the old value.
	s.Reclaim(math.MaxInt)
	p := s.index.find(key)
	old := p.newest()
	if !old.live() || old.value == "" {
		return false
	}

	changed := *old
	last := len(old.value) - 1
	changed.value = old.value[:last] + string([]byte{old.value[last] ^ 1})

	// Versions and segments are immutable, so the changelog must be rebuilt with the changed version.
	var log changelog
	for v := range s.changes(0) {
		if v == old {
			v = &changed
		}
		log.append(v)
	}

	s.index.put(p, &changed)
	s.log = log
	return true
}
