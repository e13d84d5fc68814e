package core

import (
	"bytes"
	"cmp"
	"io"
	"math"

	"github.com/castaway-kv/castaway/internal/blocks"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// A snapshot's file ends with a trailer for a salvage, which has two parts:
//
//   - The index is a list of numbers: those of blocks.Writer.Index, with which reading can resume after a damaged
//     block, and then the store's revision, which the salvage has to exceed.
//   - A spare copy of the leases and users, on which too many keys depend for damage to cost only what it hits.
//
// The snapshot's size and checksum don't cover the trailer, so a node never reads it, whatever its release. Its header
// contains the name of the snapshot, so no value in the store can be mistaken for it.
const indexKind, indexVersion = "castaway index of ", 1

func writeTrailer(w io.Writer, s *raft.Snapshot, job *replica.SnapshotJob) error {
	b := blocks.NewWriter(w, indexKind+SnapshotName(s), indexVersion)
	for _, n := range job.Index {
		b.Uvarint(n)
	}
	return cmp.Or(b.Close(), job.State.SaveMetadata(w))
}

// cutTrailer splits the file of a snapshot. If the index is missing or damaged, it only returns the snapshot, which may
// then still end with the trailer.
func cutTrailer(s *raft.Snapshot, file []byte) (snapshot []byte, index []uint64, spareMetadata []byte) {
	kind := indexKind + SnapshotName(s)
	start := bytes.LastIndex(file, []byte(kind))
	if start < 0 {
		return file, nil, nil
	}

	trailer := bytes.NewBuffer(file[start:])
	b := blocks.NewReader(trailer, kind, indexVersion)
	for b.More() {
		index = append(index, b.Uvarint(math.MaxInt64))
	}
	if b.Close() != nil {
		return file[:start], nil, nil
	}
	return file[:start], index, trailer.Bytes()
}
