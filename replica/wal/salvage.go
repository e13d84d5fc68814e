package wal

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/raft"
)

// Readable is the readable part of a damaged log.
type Readable struct {
	// Entries lists the readable Raft entries in index order. Damaged records may leave gaps in the indexes.
	Entries []raft.Entry
	// Term and Last are the term and the last log position in the newest readable record.
	Term raft.Term
	Last raft.Position
}

// ReadDamaged reads all intact records of a WAL, skipping damaged ones. Like Recover, it can return a *VersionError.
//
// Only a single-member cluster can safely continue from the result: other members may have seen the missing entries.
func ReadDamaged(segments []Segment) (Readable, error) {
	var s Readable
	records, err := allRecords(segments)
	if err != nil {
		return s, err
	}

	slices.SortStableFunc(records, func(a, b *record) int { return cmp.Compare(a.number, b.number) })
	for _, r := range records {
		s.Term = r.term
		s.Last = r.last
		switch {
		case r.isMalformed: // it leaves a gap, as a damaged record does
		case r.kind == kindBase:
			s.add(r.base.Entries)
		default:
			s.add(r.entries)
		}
	}
	return s, nil
}

// add appends entries, after dropping the salvaged entries at or after their first index.
func (s *Readable) add(entries []raft.Entry) {
	if len(entries) == 0 {
		return
	}
	from, _ := slices.BinarySearchFunc(s.Entries, entries[0].Index, func(e raft.Entry, i raft.Index) int {
		return cmp.Compare(e.Index, i)
	})
	s.Entries = append(s.Entries[:from], entries...)
}
