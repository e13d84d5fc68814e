package wal

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/castaway-kv/castaway/internal/wire"
	"github.com/castaway-kv/castaway/raft"
)

// Version is the WAL format version that this package reads and writes.
const Version = 2

// The kinds of records.
const (
	kindStart = iota + 1
	kindBase
	kindTermVote
	kindAppend
	kindTruncate
	kindLoss
)

const (
	magic          = "cast"
	lengthOffset   = 4
	crcOffset      = 8
	versionOffset  = 12
	kindOffset     = 14
	frameSize      = 16 // the part of the header that all versions share
	numberOffset   = 16 // start of the nine uint64 fields, of which the record number is the first
	previousOffset = 88
	maskOffset     = 92
	headerSize     = 96
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// header holds the fixed-size fields of a record; the package comment shows their layout.
type header struct {
	kind   uint16
	number uint64
	synced uint64
	memberState
	previousCRC uint32
}

// memberState is the member's persistent state after a record. Every header repeats it.
type memberState struct {
	incarnation raft.Incarnation
	term        raft.Term
	vote        raft.ID
	last        raft.Position
	// lost is where the Raft log used to end if the disk has lost entries. It is zero if none are missing.
	lost raft.Position
}

// termVote returns the Raft term and vote stored in s.
func (s memberState) termVote() raft.TermVote { return raft.TermVote{Term: s.term, Vote: s.vote} }

// furthestPosition returns the index and term at which the member's log ends. If the disk has lost entries, it returns
// the log's former end, provided that is more up to date.
func (s memberState) furthestPosition() raft.Position {
	if s.lost == (raft.Position{}) || raft.UpToDate(s.last, s.lost) {
		return s.last
	}
	return s.lost
}

// appendHeader appends the encoded record header h to b. seal fills in its length, crc and mask fields later.
func appendHeader(b []byte, h *header) []byte {
	b = append(b, magic...)
	b = binary.LittleEndian.AppendUint64(b, 0) // length and crc
	b = binary.LittleEndian.AppendUint16(b, Version)
	b = binary.LittleEndian.AppendUint16(b, h.kind)
	for _, x := range [...]uint64{
		h.number, h.synced, uint64(h.incarnation), uint64(h.term), uint64(h.vote),
		uint64(h.last.Term), uint64(h.last.Index), uint64(h.lost.Term), uint64(h.lost.Index),
	} {
		b = binary.LittleEndian.AppendUint64(b, x)
	}
	b = binary.LittleEndian.AppendUint32(b, h.previousCRC)
	return binary.LittleEndian.AppendUint32(b, 0) // mask
}

// decodeHeader reads the first headerSize bytes of a record.
func decodeHeader(b []byte) header {
	word := func(i int) uint64 { return binary.LittleEndian.Uint64(b[numberOffset+8*i:]) }
	position := func(i int) raft.Position {
		return raft.Position{Term: raft.Term(word(i)), Index: raft.Index(word(i + 1))}
	}

	return header{
		kind:        binary.LittleEndian.Uint16(b[kindOffset:]),
		number:      word(0),
		synced:      word(1),
		incarnation: raft.Incarnation(word(2)),
		term:        raft.Term(word(3)),
		vote:        raft.ID(word(4)),
		last:        position(5),
		lost:        position(7),
		previousCRC: binary.LittleEndian.Uint32(b[previousOffset:]),
	}
}

// checksum returns the CRC of a record, excluding its magic and its crc field.
func checksum(record []byte) uint32 {
	c := crc32.Update(0, castagnoli, record[lengthOffset:crcOffset])
	return crc32.Update(c, castagnoli, record[versionOffset:])
}

// seal completes an encoded WAL record in place, and returns its CRC. It XORs the payload with a mask so that the
// payload does not contain the record magic, and fills in the header's length, mask and crc fields.
func seal(record []byte) uint32 {
	payload := record[headerSize:]
	m := chooseMask(payload)
	applyMask(payload, m)
	binary.LittleEndian.PutUint32(record[maskOffset:], m)

	binary.LittleEndian.PutUint32(record[lengthOffset:], uint32(len(record)-frameSize))
	crc := checksum(record)
	binary.LittleEndian.PutUint32(record[crcOffset:], crc)
	return crc
}

// appendBase appends the payload of the checkpoint record r to b: its snapshot metadata and entries.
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

// decodeBase decodes a checkpoint record from its payload and from s, the state in its header.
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
	const countSize, entryOverhead = 8, 24
	n := countSize
	for i := range entries {
		n += entryOverhead + len(entries[i].Data)
	}
	return n
}
