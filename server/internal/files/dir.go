package files

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"time"
)

// ErrClosed is returned when a Dir is used after Close.
var ErrClosed = errors.New("files: closed")

// ErrAborted is returned when a snapshot does not fit on the disk, or its writer gives up. Unlike other errors, it is
// not permanent.
var ErrAborted = errors.New("files: the snapshot was not written")

// Only the owner has access to the data.
const (
	dirMode  = 0o700
	fileMode = 0o600
)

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
var ownEntries = map[string]func(name string) bool{
	logDir:      isNumbered,
	snapshotDir: func(name string) bool { return isSnapshotName(name) || isPartialSnapshot(name) },
}

// Dir is the data directory of one member. It is safe for concurrent use.
type Dir struct {
	mu   sync.Mutex
	path string
	lock dirLock
	log  volumeLog
	// marker is the content of MarkerFile.
	marker Marker
	// needed has the paths of the log's files and of the snapshots as its keys. lastFullCheck is when checkPresent last
	// looked for them.
	needed        sync.Map
	lastFullCheck time.Time
	// wantsBallast is Options.Ballast. hasBallast follows it once Load has accepted the directory.
	wantsBallast, hasBallast bool
	// err is the first error of a write or a sync. It is permanent.
	err error
	// hook, if not nil, wraps each mutating file system operation, so that tests can inject failures.
	hook StepHook
}

// StepHook wraps one file system operation. Tests use it to inject a failure before or after the operation.
type StepHook func(name string, do func() error) error

// Options are the options of OpenWith.
type Options struct {
	// AllowUnlocked opens the directory without a lock if the host has none.
	AllowUnlocked bool
	// Ballast reserves disk space for a start on a full disk.
	Ballast bool
	// Hook, if not nil, wraps mutating file system operations, so that tests can inject failures.
	Hook StepHook
}

// Open locks a directory, creating it if necessary. Call [Dir.Load] next. Open returns ErrLocked if another process has
// opened the directory, ErrNoLock if the host can't tell, and ErrUnfinished.
func Open(path string) (*Dir, error) { return OpenWith(path, Options{}) }

// OpenWith is like Open, with options.
func OpenWith(path string, o Options) (*Dir, error) {
	d := &Dir{path: filepath.Clean(path), wantsBallast: o.Ballast, hook: o.Hook}
	if err := d.open(o.AllowUnlocked); err != nil {
		if d.lock.Closer != nil {
			_ = d.lock.Close() // return the first error
		}
		return nil, fmt.Errorf("files: %w", err)
	}
	return d, nil
}

// open creates and locks the data directory, and completes an interrupted Replace.
func (d *Dir) open(allowUnlocked bool) (err error) {
	if err := makeDirs(d.path); err != nil {
		return err
	}
	if d.lock, err = lockDir(d.path, os.O_CREATE|os.O_RDWR, allowUnlocked); err != nil {
		return err
	}

	if err := d.finishReplace(); err != nil {
		return err
	}
	return checkFinished(d.path)
}

// prepare makes the directory ready for writes, and removes what a crash has left behind.
func (d *Dir) prepare() error {
	if staging := filepath.Join(d.path, stagingDir); isWorkDir(staging) {
		// What an abandoned repair has left only wastes space.
		_ = os.RemoveAll(filepath.Join(staging, newDir))
		_ = os.Remove(staging)
	}
	d.releaseBallast()

	if err := cmp.Or(makeDirs(d.logPath()), makeDirs(d.snapshotPath())); err != nil {
		return err
	}
	if err := d.removeMatching(d.snapshotPath(), isPartialSnapshot); err != nil {
		return err
	}

	d.hasBallast = d.wantsBallast
	d.growBallast(minFreeBesideBallast)
	d.restrictAccess()
	if err := d.syncParent(d.path); err != nil {
		return err
	}
	return d.syncDirs(d.path, d.snapshotPath())
}

// restrictAccess makes the log's volumes and the snapshots private again, as they might not be in a copy of the
// directory. That fails for files of another user, whose permissions aren't ours to choose.
func (d *Dir) restrictAccess() {
	for dir, isOwn := range ownEntries {
		names, _ := listMatching(filepath.Join(d.path, dir), isOwn)
		for _, name := range names {
			path := filepath.Join(d.path, dir, name)
			if info, err := os.Stat(path); err == nil && info.Mode().Perm()&^dirMode != 0 {
				_ = os.Chmod(path, info.Mode().Perm()&dirMode)
			}
		}
	}
}

// logPath returns the subdirectory that holds the WAL.
func (d *Dir) logPath() string { return filepath.Join(d.path, logDir) }

// snapshotPath returns the subdirectory that holds the snapshots.
func (d *Dir) snapshotPath() string { return filepath.Join(d.path, snapshotDir) }

// mutate runs the write operation f under the mutex. If f fails, this and all later calls return its error, prefixed
// with opName.
func (d *Dir) mutate(opName string, f func() error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.checkWritable(opName); err != nil {
		return err
	}
	return d.recordError(opName, f())
}

// mutateConcurrently is like mutate, for an f that doesn't touch the open volume or the marker. Other calls need not
// wait for it, except that the caller must not close d meanwhile.
func (d *Dir) mutateConcurrently(opName string, f func() error) error {
	return runUnlocked(d.mutate, opName, f)
}

// cleanUp is like mutateConcurrently, for an f that only removes obsolete files, so ErrRefused isn't permanent.
func (d *Dir) cleanUp(opName string, f func() error) error {
	return runUnlocked(d.mutateAllowingRefusal, opName, f)
}

// runUnlocked calls f between two calls of mutate, which check that the directory is writable and record f's error.
func runUnlocked(mutate func(string, func() error) error, opName string, f func() error) error {
	if err := mutate(opName, func() error { return nil }); err != nil {
		return err
	}
	err := f()
	return mutate(opName, func() error { return err })
}

// checkWritable returns an error if the directory is closed, has failed, or has lost its lock. The caller must hold
// d.mu.
func (d *Dir) checkWritable(opName string) error {
	if d.err != nil {
		return d.err
	}
	return d.recordError(opName, d.lock.check())
}

// recordError makes err permanent unless it is nil, and returns d.err. The caller must hold d.mu.
func (d *Dir) recordError(opName string, err error) error {
	if err != nil {
		d.err = fmt.Errorf("files: %s: %w; open the directory again, to recover what is on the disk", opName, err)
	}
	return d.err
}

// step runs the file system operation op, through the fault injection hook if there is one.
func (d *Dir) step(opName string, op func() error) error {
	if d.hook != nil {
		return d.hook(opName, op)
	}
	return op()
}

// stepOn is step for an operation on one path.
func (d *Dir) stepOn(opName string, op func(path string) error, path string) error {
	return d.step(opName, func() error { return op(path) })
}

// Close syncs the log and unlocks the directory.
func (d *Dir) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if errors.Is(d.err, ErrClosed) {
		return ErrClosed
	}

	err := d.log.close()
	if d.lock.check() == nil { // otherwise the directory may have another owner by now
		d.growBallast(0)
	}
	d.err = ErrClosed
	return errors.Join(err, d.lock.Close())
}

// WriteFile writes a small file in the directory, atomically and durably.
func (d *Dir) WriteFile(name string, data []byte) error {
	return d.mutate("writing "+name, func() error { return d.writeFile(name, data) })
}

func (d *Dir) writeFile(name string, data []byte) error {
	path := filepath.Join(d.path, name)
	if err := d.step("write file", func() error { return os.WriteFile(path+partSuffix, data, fileMode) }); err != nil {
		return err
	}
	return d.publish(path+partSuffix, path)
}

// publish syncs the file at path, renames it to finalPath, and syncs the directory.
func (d *Dir) publish(path, finalPath string) error {
	if err := d.stepOn("sync file", syncFile, path); err != nil {
		return err
	}
	if err := d.rename(path, finalPath); err != nil {
		return err
	}
	return d.stepOn("sync name", syncDir, filepath.Dir(finalPath))
}

// makeDirs creates a directory and its parents, unless they exist. Others may enter the parents, so that it is enough
// to change the owner of the directory itself.
func makeDirs(path string) error {
	// A sandbox may hide the parents. MkdirAll would then try to create them, and blame them for the failure.
	mkdirErr := os.Mkdir(path, dirMode)
	switch info, err := os.Stat(path); {
	case err == nil && info.IsDir():
		return nil
	case isNotGranted(err):
		return fmt.Errorf("the WASI host has not granted access to %s: %w", path, fs.ErrPermission)
	case errors.Is(mkdirErr, fs.ErrPermission):
		return mkdirErr
	case errors.Is(err, fs.ErrPermission):
		return err
	}

	_ = os.MkdirAll(filepath.Dir(path), 0o755) // the next call reports an error
	if err := os.MkdirAll(path, dirMode); err != nil {
		return cmp.Or(checkLink(path), err)
	}
	return nil
}

// syncParent makes the name of a new directory durable, if it has the permission to read the parent.
func (d *Dir) syncParent(path string) error {
	if err := d.syncDirs(filepath.Dir(path)); !errors.Is(err, fs.ErrPermission) && !isNotGranted(err) {
		return err
	}
	return nil
}

// isNotGranted reports whether err is Go's error for a path outside the directories that a WASI host has granted.
func isNotGranted(err error) bool { return runtime.GOOS == "wasip1" && errors.Is(err, syscall.EBADF) }

// syncDirs syncs directories in the given order.
func (d *Dir) syncDirs(paths ...string) error {
	for _, path := range paths {
		if err := d.stepOn("sync", syncDir, path); err != nil {
			return err
		}
	}
	return nil
}

// syncDir makes the entries of a directory durable, except on Windows, which can't sync directories.
func syncDir(path string) error {
	if onWindows {
		return nil
	}
	return openAndSync(path, os.O_RDONLY)
}
