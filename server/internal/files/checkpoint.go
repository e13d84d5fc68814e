package files

import (
	"encoding/binary"
	"path/filepath"

	"github.com/castaway-kv/castaway/replica/wal"
)

// InsertCheckpoint atomically and durably adds a record from wal.Checkpoint to the log, in the volume named after
// the record's number. The record that split the log must have been synced. Appends and syncs continue meanwhile.
func (d *Dir) InsertCheckpoint(checkpoint wal.Encoded) error {
	return d.mutateConcurrently("inserting a checkpoint", func() error {
		volume := filepath.Join(d.logPath(), volumeName(checkpoint.Number))
		if err := d.stepOn("make", makeDirs, volume); err != nil {
			return err
		}

		// The volume exists already if it began with the record that the checkpoint stands for. The checkpoint's file
		// must not replace that record's file, because a browser can't do that atomically, so it takes the next name.
		name := filepath.Join(logDir, volumeName(checkpoint.Number), volumeName(checkpoint.Number+1))
		data := append(binary.AppendUvarint(nil, uint64(len(checkpoint.Data))), checkpoint.Data...) // as in tidwall/wal
		if err := d.writeFile(name, data); err != nil {
			return err
		}
		return d.stepOn("sync name", syncDir, d.logPath())
	})
}
