package server

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"time"

	"github.com/castaway-kv/castaway/server/internal/files"
)

// The sync marker is a file with a lower bound of how far the log was synced. In the log alone, damage to the last
// record is indistinguishable from a torn write; this file distinguishes them.

// syncMarkerDelay is the longest time between a write and the update of files.SyncMarkerFile.
const syncMarkerDelay = time.Second

// syncMarker is the content of synced.json: the number of a WAL record known to be synced, with a checksum.
type syncMarker struct {
	Record   uint64 `json:"record"`
	Checksum uint32 `json:"checksum"`
}

// checksum returns the CRC-32 of the WAL record number in s.
func (s syncMarker) checksum() uint32 { return crc32.ChecksumIEEE(fmt.Append(nil, s.Record)) }

func (s syncMarker) isIntact() bool { return s.Checksum == s.checksum() }

// readSyncMarker returns the record number in a directory's files.SyncMarkerFile, or 0 if there is no such file.
func readSyncMarker(dir string) (uint64, error) {
	if dir == "" {
		return 0, nil
	}

	var s syncMarker
	err := readChecked(dir, files.SyncMarkerFile, "records where the log ended", &s)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	return s.Record, nil
}

// updateSyncMarker persists the number of the last synced WAL record in files.SyncMarkerFile, if it has changed.
func (n *Node) updateSyncMarker() error {
	if n.lastMarked == n.lastSynced || n.storage.Free() < minFreeToShrink { // an older marker is still a lower bound
		return nil
	}

	if err := n.storage.Sync(); err != nil { // with Config.NoSync, the records are not on disk yet
		return err
	}
	n.lastMarked = n.lastSynced
	return writeSyncMarker(n.storage, n.lastSynced)
}

// writeSyncMarker persists in files.SyncMarkerFile that the WAL is synced up to the given record number.
func writeSyncMarker(to storage, record uint64) error {
	s := syncMarker{Record: record}
	s.Checksum = s.checksum()
	return writeJSON(to, files.SyncMarkerFile, s)
}
