package core

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// DamagedError means that acknowledged data is missing from a data directory, or that its files do not belong
// together. The directory was not modified.
type DamagedError struct {
	Dir string
	// Detail describes the damage and its location.
	Detail string
}

func (e *DamagedError) Error() string {
	return say.Sprintf("server: %s is damaged: %s; nothing was changed; castaway repair %s says what can be saved",
		e.Dir, e.Detail, syntax.ShellQuote(e.Dir))
}

// damagef returns a *DamagedError with a formatted detail.
func damagef(dir, format string, args ...any) error {
	return &DamagedError{dir, say.Sprintf(format, args...)}
}

// mixedFilesAdvice ends the description of files that are intact, but do not belong together.
const mixedFilesAdvice = "so a file is from another directory or backup " +
	"(put the original back if you can, because a repair may combine the data of both)"

// asDamagedError converts err to a *DamagedError if it says that the WAL's checkpoint record is lost, or that records
// contradict each other. It returns other errors unchanged.
func asDamagedError(dir string, log files.Log, err error) error {
	if x, ok := errors.AsType[*wal.NoBaseError](err); ok {
		return damagef(dir,
			"the records of the log before record %d are damaged or missing: see %s before byte %d",
			x.First, log.Files[x.Segment], x.Offset)
	}
	if x, ok := errors.AsType[*wal.ContradictionError](err); ok {
		return damagef(dir, "record %d, in %s at byte %d, is intact, but %v "+
			"(unless the files of two directories were mixed, this is a bug: please report it)",
			x.Number, log.Files[x.Segment], x.Offset, x.Reason)
	}
	return err
}

// SnapshotError describes the failure to load the named snapshot. It is a *DamagedError only if the file is missing or
// has wrong contents. After any other error, such as a lack of permission, the data may well be intact.
func SnapshotError(dir, name string, err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, mvcc.ErrDamaged) || errors.Is(err, replica.ErrChecksum) {
		return damagef(dir, "%s, on which the log depends: %v", name, err)
	}
	return say.Errorf("server: %s: reading %s: %w", dir, name, err)
}

// checkSmallFiles returns the identity of a directory, which is zero if it is new. It returns a *DamagedError unless
// the marker and the identity are as a node may have left them beside log. Only then can FindDamage trust the marker.
func checkSmallFiles(dir string, reader FileReader, log *files.Log) (Identity, error) {
	identity, identityErr := ReadIdentity(reader)
	hasIdentity := identityErr == nil || errors.Is(identityErr, files.ErrChecksum)
	hasData := log.NewestVolume > 0 || len(log.Snapshots) > 0
	for _, f := range []struct {
		name, purpose string
		err           error
		// isRequired is set if there is a file that is written after this one.
		isRequired bool
	}{
		{files.MarkerFile, "records where the log ended", log.MarkerErr, hasData || hasIdentity},
		{files.IdentityFile, "holds the cluster and member IDs", identityErr, hasData},
	} {
		file := say.Sprintf("%s, which %s,", filepath.Join(dir, f.name), f.purpose)
		switch isMissing := errors.Is(f.err, fs.ErrNotExist); {
		case isMissing && f.isRequired:
			return Identity{}, damagef(dir, "%s is missing", file)
		case errors.Is(f.err, files.ErrChecksum):
			return Identity{}, damagef(dir, "%s is corrupt", file)
		case f.err != nil && !isMissing:
			return Identity{}, f.err
		}
	}

	if log.Marker.Volume < log.NewestVolume {
		return Identity{}, damagef(dir, "%s is older than the log", filepath.Join(dir, files.MarkerFile))
	}
	if hasIdentity && log.Marker.Cluster != identity.Cluster {
		return Identity{}, damagef(dir, "%s and %s have different cluster IDs, %s",
			files.MarkerFile, files.IdentityFile, mixedFilesAdvice)
	}
	return identity, nil
}

// FindDamage returns a *DamagedError if synced data is missing from a directory.
func FindDamage(dir string, log files.Log, found replica.OpenReport) error {
	if x := found.Loss; x != nil {
		return damagef(dir,
			"record %d is damaged or missing: it should be in %s at byte %d, and record %d proves that it was synced",
			x.Number, log.Files[x.Segment], x.Offset, x.Proof)
	}
	// Recovery starts at the newest intact checkpoint, so any later one is damaged. The older files can't stand in for
	// it, because they lack the data of an import.
	if file := log.FindCheckpoint(baseNumber(found), found.Records); file != "" {
		return damagef(dir, "the checkpoint in %s is corrupt", file)
	}

	if found.Records < log.Marker.Record {
		return damagef(dir,
			"its log was synced up to record %d, and is intact only up to record %d%s",
			log.Marker.Record, found.Records, formatLogEnd(log, found.End))
	}
	// Record numbers are used again after a repair or a torn write, so an older log can reach the marker.
	if volume := log.Marker.Volume; log.NewestVolume < volume && found.Records >= volume {
		return damagef(dir, "the directory of its log that begins with record %d is missing", volume)
	}
	// A crash during the first start leaves a marker with a checksum, and no record that could confirm it.
	//
	// The checksum before an inserted checkpoint is synthetic. It's never compared here, but only because startVolume
	// in package files advanced the marker to the checkpoint's number when the log was split.
	if found.Records > 0 && !found.CRCs.Has(log.Marker.Record, log.Marker.RecordCRC) {
		return damagef(dir, "its log is not the one that %s describes, %s", files.MarkerFile, mixedFilesAdvice)
	}
	if found.Torn {
		tail, err := log.ReadTail(found.End)
		if err != nil {
			return err
		}
		if !tail.IsTorn() {
			return damagef(dir, "record %d was written to its end, and then damaged%s",
				found.Records+1, formatLogEnd(log, found.End))
		}
	}

	for _, name := range log.Snapshots {
		if s, ok := ParseSnapshotName(name); ok && s.Last.Index > found.Last {
			return damagef(dir, "the snapshot %s includes entry %d, but the log ends with entry %d",
				name, s.Last.Index, found.Last)
		}
	}
	return nil
}

// baseNumber returns the number of the checkpoint record from which a log was recovered.
func baseNumber(found replica.OpenReport) uint64 { return found.CRCs.First() + 1 }

// formatLogEnd returns the suffix of an error message that names the file and offset at which a log ends.
func formatLogEnd(log files.Log, end wal.LogEnd) string {
	if len(log.Files) == 0 {
		return ""
	}
	return say.Sprintf(": see %s from byte %d on", log.Files[end.Segment], end.Size)
}
