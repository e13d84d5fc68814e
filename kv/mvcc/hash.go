package mvcc

import (
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
)

// Hash returns a 64-bit hash of the current revision number and all live keys.
func (s *Store) Hash() uint64 { return s.hash(s.revision) }

// HashAt returns a 64-bit hash of a revision and all keys that exist at it. It depends on nothing else, so members that
// applied the same requests agree at every revision that both can read, on any machine. As in a range, a revision of 0
// or less is the current one, and the errors are kv.ErrFutureRevision and kv.ErrCompacted.
func (s *Store) HashAt(r kv.Revision) (uint64, error) {
	if err := s.checkRead(r); err != nil {
		return 0, err
	}
	if r <= 0 {
		r = s.revision
	}
	return s.hash(r), nil
}

// hash returns a hash of rev and of all keys that are live at that revision.
func (s *Store) hash(rev kv.Revision) uint64 {
	var h mix.Hash
	h.Word(uint64(rev))
	for v := range s.liveVersions(kv.Prefix(""), rev) {
		h.String(v.key)
		h.String(v.value)
		h.Word(uint64(v.create))
		h.Word(uint64(v.mod))
		h.Word(uint64(v.number))
		h.Word(uint64(v.lease))
	}
	return h.Sum()
}
