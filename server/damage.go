package server

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// DamagedError says that a data directory lacks something that was acknowledged. Nothing was changed.
type DamagedError struct {
	Dir string
	// Detail is damaged, and where.
	Detail string
}

func (e *DamagedError) Error() string {
	return fmt.Sprintf("server: %s is damaged: %s; nothing was changed; castaway repair %s says what can be saved", e.Dir, e.Detail, e.Dir)
}

// damaged makes a *DamagedError of an error of wal.Recover that only damage can cause.
func damaged(dir string, log files.Log, err error) error {
	if x := (*wal.NoBaseError)(nil); errors.As(err, &x) {
		return &DamagedError{dir, fmt.Sprintf("the records of the log before record %d are damaged or missing: see %s before byte %d",
			x.First, log.Files[x.Segment], x.Offset)}
	}
	return err
}

// findDamage returns a *DamagedError if something is missing in a directory that was synced.
func findDamage(dir string, log files.Log, found replica.OpenReport) error {
	if x := found.Loss; x != nil {
		return &DamagedError{dir, fmt.Sprintf("record %d is damaged or missing: it should be in %s at byte %d, and record %d proves that it was synced",
			x.Number, log.Files[x.Segment], x.Offset, x.Proof)}
	}
	if found.SnapshotErr != nil {
		return &DamagedError{dir, fmt.Sprintf("the snapshot on which the log depends: %v", found.SnapshotErr)}
	}
	synced, err := readSynced(dir)
	if err != nil {
		return err
	}
	if found.Records < synced {
		return &DamagedError{dir, fmt.Sprintf("its log was synced up to record %d, and is whole only up to record %d%s",
			synced, found.Records, place(log, found.End))}
	}
	if found.Torn && !files.IsTorn(log.Segments, found.End) {
		return &DamagedError{dir, fmt.Sprintf("record %d was written to its end, and then damaged%s", found.Records+1, place(log, found.End))}
	}
	return nil
}

// place says where a log ends.
func place(log files.Log, end wal.LogEnd) string {
	if len(log.Files) == 0 {
		return ""
	}
	return fmt.Sprintf(": see %s from byte %d on", log.Files[end.Segment], end.Size)
}
