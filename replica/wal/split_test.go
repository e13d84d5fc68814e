package wal

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raft"
)

// With or without its checkpoint, a split log holds every entry after its snapshot.
func TestSplit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		members := raft.Configuration{Voters: []raft.ID{1}}
		w := NewWriter(rapid.Uint32().Draw(t, "seed"))
		var entries []raft.Entry
		appendEntries := func(segment []byte) []byte {
			values := rapid.OneOf(rapid.String(), rapid.Just(magic)) // the magic makes the record need a mask
			for _, data := range rapid.SliceOfN(values, 1, 5).Draw(t, "data") {
				entries = append(entries, raft.Entry{Term: 1, Index: raft.Index(len(entries) + 1), Data: data})
				segment = append(segment, w.Append(&raft.Append{Entries: entries[len(entries)-1:]}).Data...)
				w.Synced(w.Number())
			}
			return segment
		}

		first := raft.Base{Term: 1, Vote: 1, Snapshot: raft.Snapshot{Members: members}}
		before := appendEntries(w.Append(first).Data)
		applied := rapid.IntRange(1, len(entries)).Draw(t, "applied")
		snapshot := raft.Snapshot{Last: entries[applied-1].Position(), Members: members}
		split, checkpoint := w.Split(snapshot, slices.Clone(entries[applied:]))
		after := appendEntries(split.Data)
		snapshot.Size = rapid.Uint64().Draw(t, "size")
		snapshot.Checksum = rapid.Uint64().Draw(t, "checksum")
		inserted := checkpoint.Encode(snapshot.Size, snapshot.Checksum).Data

		for _, c := range []struct {
			segments [][]byte
			snapshot raft.Snapshot
		}{
			{[][]byte{before, after}, first.Snapshot},
			{[][]byte{before, inserted, after}, snapshot},
			{[][]byte{inserted, after}, snapshot},
		} {
			log, err := Recover(c.segments, StandardRules())
			if err != nil || log.Torn || log.Loss != nil || !log.CRCs.Has(split.Number-1, split.PreviousCRC) {
				t.Fatalf("recovered %+v, %v", log, err)
			}
			found := log.Base.Entries
			for _, record := range log.Tail {
				if x, ok := record.(*raft.Append); ok {
					found = append(found, x.Entries...)
				}
			}
			if !reflect.DeepEqual(log.Base.Snapshot, c.snapshot) || !slices.Equal(found, entries[c.snapshot.Last.Index:]) {
				t.Fatalf("recovered %+v and %v, want %+v and the rest of %v", log.Base.Snapshot, found, c.snapshot, entries)
			}
		}

		inserted[rapid.IntRange(0, len(inserted)-1).Draw(t, "damaged byte")] ^= 1
		if log, err := Recover([][]byte{inserted, after}, StandardRules()); err == nil {
			t.Fatalf("recovered %+v from a damaged checkpoint", log)
		}
	})
}
