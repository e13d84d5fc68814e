package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// DamagedError means that acknowledged data is missing from a data directory. The directory was not modified.
type DamagedError struct {
	Dir string
	// Detail describes the damage and its location.
	Detail string
}

func (e *DamagedError) Error() string {
	return fmt.Sprintf("server: %s is damaged: %s; nothing was changed; castaway repair %s says what can be saved",
		e.Dir, e.Detail, e.Dir)
}

// asDamagedError converts err to a *DamagedError if it says that the WAL's checkpoint record is lost. It returns other
// errors unchanged.
func asDamagedError(dir string, log files.Log, err error) error {
	if x, ok := errors.AsType[*wal.NoBaseError](err); ok {
		return &DamagedError{dir, fmt.Sprintf(
			"the records of the log before record %d are damaged or missing: see %s before byte %d",
			x.First, log.Files[x.Segment], x.Offset)}
	}
	return err
}

// findDamage returns a *DamagedError if synced data is missing from a directory.
func findDamage(dir string, log files.Log, found replica.OpenReport) error {
	if x := found.Loss; x != nil {
		return &DamagedError{dir, fmt.Sprintf(
			"record %d is damaged or missing: it should be in %s at byte %d, and record %d proves that it was synced",
			x.Number, log.Files[x.Segment], x.Offset, x.Proof)}
	}
	if found.SnapshotErr != nil {
		return &DamagedError{dir, fmt.Sprintf("the snapshot on which the log depends: %v", found.SnapshotErr)}
	}

	// Only complete snapshots have names of this form.
	snapshots, _ := fs.Glob(os.DirFS(filepath.Join(dir, "snapshot")), "*-*-*")
	if dir != "" && found.Records == 0 && len(snapshots) > 0 {
		return &DamagedError{dir, "it has the snapshot " + snapshots[0] + ", but no log"}
	}

	synced, err := readSyncMarker(dir)
	if err != nil {
		return err
	}
	if found.Records < synced {
		return &DamagedError{dir, fmt.Sprintf(
			"its log was synced up to record %d, and is intact only up to record %d%s",
			synced, found.Records, formatLogEnd(log, found.End))}
	}
	if found.Torn && !files.IsTorn(log.Segments, found.End) {
		return &DamagedError{dir, fmt.Sprintf("record %d was written to its end, and then damaged%s",
			found.Records+1, formatLogEnd(log, found.End))}
	}
	return nil
}

// formatLogEnd returns the suffix of an error message that names the file and offset at which a log ends.
func formatLogEnd(log files.Log, end wal.LogEnd) string {
	if len(log.Files) == 0 {
		return ""
	}
	return fmt.Sprintf(": see %s from byte %d on", log.Files[end.Segment], end.Size)
}
