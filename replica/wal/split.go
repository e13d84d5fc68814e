package wal

import (
	"encoding/binary"

	"github.com/castaway-kv/castaway/raft"
)

// Checkpoint is a checkpoint record (raft.Base) whose snapshot is still being written; see [Writer.Split].
type Checkpoint struct {
	// header and crc are those of the last record before the split, in whose place the checkpoint will stand.
	header header
	crc    uint32
	base   raft.Base
}

// Split begins a new segment at the start of a snapshot, so that later records won't have to be copied when it ends.
// entries must be all the Raft entries after the snapshot, whose size and checksum need not be known yet.
//
// Split returns a record that changes nothing, which the caller appends like any other. Once that record and the
// snapshot are durable, the caller may atomically insert the checkpoint just before it, as a segment of its own.
func (w *Writer) Split(snapshot raft.Snapshot, entries []raft.Entry) (Encoded, *Checkpoint) {
	base := raft.Base{TermVote: w.state.termVote(), Lost: w.state.lost, Snapshot: snapshot, Entries: entries}
	if baseState(base, w.state.incarnation) != w.state {
		panic("wal: the checkpoint would not end where the log does")
	}

	h := header{kind: kindBase, number: w.number, synced: w.number - 1, memberState: w.state}
	checkpoint := &Checkpoint{h, w.crc, base}
	first := w.Append(base.TermVote)
	first.Split = true
	return first, checkpoint
}

// Encode returns the record, given the size and checksum of the snapshot. It can run concurrently with the Writer.
func (c *Checkpoint) Encode(size, checksum uint64) Encoded {
	base := c.base
	base.Snapshot.Size = size
	base.Snapshot.Checksum = checksum
	record := appendHeader(make([]byte, 0, headerSize+64+estimateSize(base.Entries)), &c.header)
	record = appendBase(record, base)

	// The next record already names the CRC that this one must have. Recovery never follows the chain back from a
	// checkpoint, so we're free to choose the field "previous", and exactly one value gives that CRC.
	previous := rewindCRC(seal(record)^c.crc, len(record)-previousOffset)
	binary.LittleEndian.PutUint32(record[previousOffset:], previous)
	binary.LittleEndian.PutUint32(record[crcOffset:], c.crc)
	return Encoded{Number: c.header.number, Data: record, Base: true, CRC: c.crc, PreviousCRC: previous}
}

// rewindCRC returns the value to XOR into the four bytes that start n bytes before the end of some data, so that the
// data's CRC changes by difference. A CRC is linear, so that value is difference with n zero bytes undone.
func rewindCRC(difference uint32, n int) uint32 {
	var byTop [256]byte // the entries of a CRC table all differ in their top byte
	for i, entry := range castagnoli {
		byTop[entry>>24] = byte(i)
	}

	for range n {
		b := byTop[difference>>24]
		difference = (difference^castagnoli[b])<<8 | uint32(b)
	}
	return difference
}
