package wal

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/raft"
)

// Salvage is the readable part of a damaged log.
type Salvage struct {
	// Entries lists the readable Raft entries in index order. Damaged records may leave gaps in the indexes.
	Entries []raft.Entry
	// Term and Last are the term and the last log position in the newest readable record.
	Term raft.Term
	Last raft.Position
}

// ReadDamaged reads all intact records of a WAL, skipping damaged ones. Like Recover, it can return a *VersionError.
//
// Only a single-member cluster can safely continue from the result: other members may have seen the missing entries.
func ReadDamaged(segments [][]byte) (Salvage, error) {
	var s Salvage
	records, err := scan(segments)
	if err != nil {
		return s, err
	}

	slices.SortStableFunc(records, func(a, b record) int { return cmp.Compare(a.number, b.number) })
	for i := range records {
		r := &records[i]
		s.Term = r.term
		s.Last = r.last

		var entries []raft.Entry
		switch r.kind {
		case kindBase:
			var base raft.Base
			base, err = decodeBase(r.payload(), r.memberState)
			entries = base.Entries
		case kindAppend:
			entries, err = raft.DecodeEntries(r.payload())
		}
		if err != nil {
			return s, &ContradictionError{r.number, r.at, err}
		}
		s.add(entries)
	}
	return s, nil
}

// add appends entries, after dropping the salvaged entries at or after their first index.
func (s *Salvage) add(entries []raft.Entry) {
	if len(entries) == 0 {
		return
	}
	from, _ := slices.BinarySearchFunc(s.Entries, entries[0].Index, func(e raft.Entry, i raft.Index) int {
		return cmp.Compare(e.Index, i)
	})
	s.Entries = append(s.Entries[:from], entries...)
}
