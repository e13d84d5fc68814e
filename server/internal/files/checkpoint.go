package files

import (
	"path/filepath"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/replica/wal"
)

// InsertCheckpoint atomically and durably adds a record from wal.Checkpoint to the log, in the volume named after
// the record's number. The record that split the log must have been synced. Appends and syncs continue meanwhile.
//
// If it lacks descriptors, the record may be in place, and the call must be repeated. After another shortage, it isn't.
func (d *Dir) InsertCheckpoint(checkpoint wal.Encoded) error {
	return d.mutate("inserting a checkpoint", func() (err error) {
		volume, name := d.join(logDir, volumeName(checkpoint.Number)), checkpointFile(checkpoint.Number)
		if d.exists(d.join(name)) {
			err = d.syncDirs(volume)
		} else if err = d.stepOn("make", d.makeDirs, volume); err == nil {
			err = d.writeFile(name, appendRecord(nil, &checkpoint))
		}
		if err != nil {
			return err
		}

		d.setNeeded(d.join(name), true)
		return d.stepOn("sync name", d.disk.SyncDir, d.join(logDir))
	})
}

// checkpointFile returns the path of an inserted checkpoint within the data directory.
//
// Its volume exists already if it began with the record that the checkpoint stands for. The checkpoint's file must not
// replace that record's file, because a browser can't do that atomically, so it takes the next name.
func checkpointFile(number uint64) string {
	return filepath.Join(logDir, volumeName(number), volumeName(number+1))
}

// FindCheckpoint returns the path of a file that InsertCheckpoint has completed for a record between after and before,
// both exclusive, or "" if there is none. It goes by the file's name, so the contents may be damaged.
//
// An ordinary volume has a file of that name if its first record fills a whole file. Only a checkpoint record can do
// that, because the other records that begin a volume are tiny.
func (l *Log) FindCheckpoint(after, before uint64) string {
	for _, file := range l.Files {
		number, _ := strconv.ParseUint(filepath.Base(filepath.Dir(file)), 10, 64) // listNumbered has checked it
		if after < number && number < before && strings.HasSuffix(file, checkpointFile(number)) {
			return file
		}
	}
	return ""
}
