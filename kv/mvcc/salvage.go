package mvcc

import (
	"io"

	"github.com/castaway-kv/castaway/internal/blocks"
	"github.com/castaway-kv/castaway/kv"
)

// Salvage returns the puts and deletions that are intact in a damaged snapshot, with each key's oldest first, and the
// snapshot's revision, or 0 if that is lost. It reads r up to the first damage. If the snapshot's index isn't empty, it
// then continues in file, which ends with the snapshot.
func Salvage(r io.Reader, file []byte, index []uint64) (changes []kv.Request, revision kv.Revision) {
	read := func(b *blocks.Reader) {
		for l := (loader{Reader: b}); l.More(); {
			if change := l.readAnyRecord(); change != nil && l.Err() == nil {
				changes = append(changes, change)
			}
		}
	}

	first := loader{Reader: blocks.NewReader(r, snapshotKind, snapshotVersion, renumberedVersion)}
	revision = first.readRevision()
	first.readRevision() // that of the compaction
	read(first.Reader)

	if last := len(index) - 1; last >= 0 { // the index of the blocks is followed by the revision
		first.ReadIntact(file, index[:last], read)
		revision = kv.Revision(index[last])
	}
	return changes, revision
}

// readAnyRecord reads the next record, whichever list it is in. It returns nil unless that is a change.
func (l *loader) readAnyRecord() kv.Request {
	switch l.Uvarint(tagSubRevision) {
	case tagKept:
		v := l.readKeptVersion(l.readKey(), 0)
		return kv.PutRequest{Key: v.key, Value: v.value, Lease: v.lease}
	case tagPut:
		return kv.PutRequest{Key: l.readKey(), Value: l.readString(), Lease: l.readLeaseID()}
	case tagDelete:
		return kv.Delete(l.readKey())
	case tagSubRevision:
		l.Uvarint(maxSubRevision)
	}
	return nil
}
