package files

import (
	"cmp"
	"errors"
	"io"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
)

// ErrClosed is returned when a Dir is used after Close.
var ErrClosed = errors.New("files: closed")

// ErrAborted is returned when a snapshot does not fit on the disk, or its writer gives up. Unlike other errors, it is
// not permanent.
var ErrAborted = errors.New("files: the snapshot was not written")

// The small files in a directory.
const (
	IdentityFile = "identity.json"
	MarkerFile   = "synced.json"
	// HistoryFile is the name of an Optional file that says how much history to keep.
	HistoryFile = "history.json"
)

// The other entries of a directory.
const (
	lockName    = "lock"
	logDir      = "log"
	snapshotDir = "snapshot"
)

// ownEntries recognizes the store's entries in its subdirectories, which might also hold the user's files.
var ownEntries = []struct {
	dir   string
	isOwn func(name string) bool
}{
	{logDir, isNumbered},
	{snapshotDir, func(name string) bool { return isSnapshotName(name) || isPartialSnapshot(name) }},
}

// Dir is the data directory of one member. Its methods form two groups, and one call from each can run at a time:
//
//   - Load, Truncate, Append, Flush, Sync, CutBack, Mark, WriteFile, and WriteOptional
//   - SaveSnapshot, InsertCheckpoint, Trim, and RemoveSnapshots
//
// The methods that only read can run beside both, and Close beside none.
type Dir struct {
	Folder
	traits Traits
	lock   dirLock
	// loaded lists the paths of the WAL files that Load has read.
	loaded []string
	log    volumeLog
	// marker is the content of MarkerFile. hasMarkerFailed is set if the last attempt to replace it has failed.
	marker          Marker
	hasMarkerFailed bool
	// lastFullCheck is when checkPresent last looked for all needed files.
	lastFullCheck time.Time
	// wantsBallast is Options.Ballast. hasBallast follows it once Load has accepted the directory.
	wantsBallast, hasBallast bool
	// lacksBallast is set while the ballast is released or incomplete.
	lacksBallast atomic.Bool

	// mu guards the fields below. It is never held during a call of the disk, where the other group's call may be
	// waiting on the same thread.
	mu sync.Mutex
	// needed holds the paths of the log's files and of the snapshots.
	needed map[string]bool
	// err is the first error of a write or a sync. It is permanent, and never a shortage.
	err error
}

// Options are the options of OpenWith.
type Options struct {
	// Disk is required.
	Disk Disk
	// AllowUnlocked opens the directory without a lock if the host has none.
	AllowUnlocked bool
	// Ballast reserves disk space for a start on a full disk.
	Ballast bool
	// Hook, if not nil, wraps mutating file system operations, so that tests can inject failures.
	Hook StepHook
}

// OpenWith locks a directory, creating it if necessary. Call [Dir.Load] next. It returns ErrLocked if another process
// has opened the directory, ErrNoLock if the host can't tell, and ErrUnfinished.
func OpenWith(path string, o Options) (*Dir, error) {
	d := newUnlocked(path, o)
	if err := d.open(o.AllowUnlocked); err != nil {
		if d.lock.Closer != nil {
			_ = d.lock.Close() // return the first error
		}
		return nil, say.Errorf("files: %w", err)
	}
	return d, nil
}

func newUnlocked(path string, o Options) *Dir {
	return &Dir{
		Folder: Folder{o.Disk, filepath.Clean(path), o.Hook},
		traits: o.Disk.Traits(), wantsBallast: o.Ballast, needed: map[string]bool{},
	}
}

// open creates and locks the data directory, and completes an interrupted Replace.
func (d *Dir) open(allowUnlocked bool) error {
	if err := d.makeDirs(d.path); err != nil {
		return err
	}
	if err := d.lockWith(d.disk.Lock); allowUnlocked && errors.Is(err, ErrNoLock) {
		d.lock.Closer = io.NopCloser(nil) // there is nothing to unlock
	} else if err != nil {
		return err
	}

	if err := d.finishReplace(func() error { return nil }); err != nil {
		return err
	}
	return d.checkFinished()
}

// prepare makes the directory ready for writes, and removes what a crash has left behind.
func (d *Dir) prepare() error {
	if staging := d.join(stagingDir); d.isWorkDir(staging) {
		// What an abandoned repair has left only wastes space.
		_ = d.removeAll(filepath.Join(staging, newDir))
		_ = d.disk.Remove(staging)
	}
	d.releaseBallast()

	if err := cmp.Or(d.makeDirs(d.join(logDir)), d.makeDirs(d.join(snapshotDir))); err != nil {
		return err
	}
	if err := d.removeMatching(d.join(snapshotDir), isPartialSnapshot); err != nil {
		return err
	}

	d.hasBallast = d.wantsBallast
	d.growBallast(minFreeBesideBallast)
	d.restrictAccess()
	if err := d.syncParent(d.path); err != nil {
		return err
	}
	return d.syncDirs(d.path, d.join(snapshotDir))
}

// restrictAccess makes the log's volumes and the snapshots private again, as they might not be in a copy of the
// directory. That fails for files of another user, whose permissions aren't ours to choose.
func (d *Dir) restrictAccess() {
	if d.traits.InBrowser {
		return
	}

	for _, own := range ownEntries {
		names, _ := d.listMatching(d.join(own.dir), own.isOwn)
		for _, name := range names {
			path := d.join(own.dir, name)
			if info, err := d.disk.Stat(path); err == nil && info.Mode.Perm()&^DirMode != 0 {
				_ = d.disk.Chmod(path, info.Mode.Perm()&DirMode)
			}
		}
	}
}

// mutate runs the write operation f unless the directory is closed, has failed, or has lost its lock. If f fails, this
// and all later calls return its error, prefixed with opName, unless that is a shortage.
func (d *Dir) mutate(opName string, f func() error) error {
	if err := d.checkWritable(opName); err != nil {
		return err
	}
	return d.recordError(opName, f())
}

// commit is like mutate, for the parts of a commit. Among them, only Append looks for the lock.
func (d *Dir) commit(opName string, f func() error) error {
	if err := d.failure(); err != nil {
		return err
	}
	return d.recordError(opName, f())
}

// checkWritable returns an error if the directory is closed, has failed, or has lost its lock.
func (d *Dir) checkWritable(opName string) error {
	return d.commit(opName, func() error { return d.lock.Check(d.disk) })
}

// failure returns the permanent error, if there is one.
func (d *Dir) failure() error { return d.recordError("", nil) }

// recordError returns a shortage as it is. It makes any other err permanent, unless it is nil or there is such an error
// already, and returns d.err.
func (d *Dir) recordError(opName string, err error) error {
	if IsShortage(err) {
		return err
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if err != nil && d.err == nil {
		d.err = say.Errorf("files: %s: %w; open the directory again, to recover what is on the disk", opName, err)
	}
	return d.err
}

// Close syncs the log and unlocks the directory.
func (d *Dir) Close() error {
	failure := d.failure()
	if errors.Is(failure, ErrClosed) {
		return ErrClosed
	}

	isOwned := d.lock.Check(d.disk) == nil // otherwise the directory may have another owner by now
	err := d.log.close(isOwned && failure == nil)
	if isOwned {
		d.growBallast(0)
	}

	d.mu.Lock()
	d.err = ErrClosed
	d.mu.Unlock()
	return errors.Join(err, d.lock.Close())
}

// WriteFile writes a small file in the directory, atomically and durably.
func (d *Dir) WriteFile(name string, data []byte) error {
	return d.mutate("writing "+name, func() error { return d.writeFile(name, data) })
}
