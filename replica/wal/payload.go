package wal

import (
	"encoding/binary"

	"github.com/castaway-kv/castaway/internal/wire"
	"github.com/castaway-kv/castaway/raft"
)

// appendBase appends the fields of a Base that are not in the header.
func appendBase(b []byte, r raft.Base) []byte {
	b = binary.AppendUvarint(b, uint64(r.Snapshot.Last.Term))
	b = binary.AppendUvarint(b, uint64(r.Snapshot.Last.Index))
	b = binary.AppendUvarint(b, r.Snapshot.Size)
	b = binary.AppendUvarint(b, r.Snapshot.Checksum)
	members := r.Snapshot.Members.Encode()
	b = binary.AppendUvarint(b, uint64(len(members)))
	b = append(b, members...)
	return raft.EncodeEntries(b, r.Entries)
}

// decodeBase reads a Base from its payload and from the state in its header.
func decodeBase(payload []byte, s memberState) (raft.Base, error) {
	r := wire.NewReader(payload, errPayload)
	last := raft.Position{Term: raft.Term(r.Uvarint()), Index: raft.Index(r.Uvarint())}
	snapshot := raft.Snapshot{Last: last, Size: r.Uvarint(), Checksum: r.Uvarint()}
	members, err := raft.DecodeConfiguration(r.Text(r.Uvarint()))
	if err != nil {
		return raft.Base{}, errPayload
	}
	snapshot.Members = members
	entries, err := raft.DecodeEntries(payload[len(payload)-r.Remaining():])
	if err != nil {
		return raft.Base{}, errPayload
	}
	return raft.Base{TermVote: s.termVote(), Lost: s.lost, Snapshot: snapshot, Entries: entries}, nil
}

// estimateSize returns the approximate encoded size of the entries.
func estimateSize(entries []raft.Entry) int {
	n := 8
	for i := range entries {
		n += 24 + len(entries[i].Data)
	}
	return n
}
