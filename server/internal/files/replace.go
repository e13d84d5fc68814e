package files

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/castaway-kv/castaway/replica/wal"
)

// The directories that Replace uses. The package comment shows their contents.
const (
	stagingDir = "restore.part"
	swapDir    = "restore.swap"
	// newDir is within those two.
	newDir = "new"
	// keptPrefix and a number are the name of an old store.
	keptPrefix = "damaged-"
)

// storeParts are the entries of a data directory that make up its store.
var storeParts = []string{MarkerFile, IdentityFile, logDir, snapshotDir}

func isStorePart(name string) bool { return slices.Contains(storeParts, name) }

// isWorkDir reports whether path, which is named stagingDir or swapDir, is a directory that Replace might have made.
func isWorkDir(path string) bool {
	if info, err := os.Lstat(path); err != nil || !info.IsDir() {
		return false
	}
	names, _ := listNames(path) // if it's unreadable, the caller will fail to use it
	return len(names) == 0 || slices.Contains(names, newDir) || slices.ContainsFunc(names, isStorePart)
}

// ErrUnfinished is returned when a directory has no complete store, because Replace was interrupted or has failed.
var ErrUnfinished = errors.New("a restore or repair did not finish")

// checkFinished returns ErrUnfinished if the directory at path would otherwise look empty or damaged.
func checkFinished(path string) error {
	names, err := listNames(path)
	switch {
	case isWorkDir(filepath.Join(path, swapDir)):
		return fmt.Errorf("%s: %w, but its data is complete: repeat the command, or start the server",
			path, ErrUnfinished)
	case slices.Contains(names, stagingDir) && !hasStore(path, names):
		return fmt.Errorf("%s: %w: repeat castaway restore, or remove %s to start with an empty store",
			path, ErrUnfinished, filepath.Join(path, stagingDir))
	}
	return err
}

// hasStore reports whether the directory at path, whose entries are names, has any file of a store.
func hasStore(path string, names []string) bool {
	// After an error, the caller refuses the directory, which is safe.
	volumes, _ := listNumbered(filepath.Join(path, logDir))
	snapshots, _ := listSnapshots(path)
	return slices.Contains(names, IdentityFile) || slices.Contains(names, MarkerFile) || len(volumes)+len(snapshots) > 0
}

// Replace atomically gives the directory a new store, with which write fills an empty Dir. It creates the directory if
// necessary. The old store is kept as PlanReplace describes.
func (o *Offline) Replace(write func(*Dir) error) error {
	d := &o.dir
	if _, err := o.PlanReplace(); err != nil {
		return err
	}
	if err := d.beginStaging(); err != nil {
		return err
	}

	staging := filepath.Join(d.path, stagingDir)
	if err := d.stage(filepath.Join(staging, newDir), write); err != nil {
		// The disk may be full. stagingDir itself stays, so that no member starts with an empty store.
		_ = d.removeWith(os.RemoveAll, filepath.Join(staging, newDir)) // the next attempt removes it too
		if cause, ok := errors.AsType[*fs.PathError](err); ok {
			err = cause // without the advice for a running member
		}
		return fmt.Errorf("%w; no data was changed, so fix that and repeat the command", err)
	}

	// This rename is the moment at which the new store replaces the old one.
	if err := d.rename(staging, filepath.Join(d.path, swapDir)); err != nil {
		return err
	}
	return o.FinishReplace()
}

// beginStaging durably creates stagingDir. That precedes even the lock file, because it keeps a member from starting
// with an empty store.
func (d *Dir) beginStaging() error {
	if err := d.checkWritable("replacing the store"); err != nil {
		return err
	}
	if err := d.step("make", func() error {
		return cmp.Or(makeDirs(d.path), makeDirs(filepath.Join(d.path, stagingDir)))
	}); err != nil {
		return err
	}

	// This attempt or an earlier one may have created any directory on the way, up to the file system's root.
	for path := d.path; path != filepath.Dir(path) && !isMountPoint(path); path = filepath.Dir(path) {
		if err := d.syncParent(path); err != nil {
			return err
		}
	}
	if err := d.syncDirs(d.path); err != nil {
		return err
	}
	return d.requireLock()
}

// requireLock locks the directory if OpenOffline found no lock file.
func (d *Dir) requireLock() (err error) {
	if d.lock.Closer != nil {
		return nil
	}
	if err := checkOwner(d.path); err != nil {
		return err
	}

	// If the lock file has appeared, somebody may have changed what the caller has read.
	d.lock, err = lockDir(d.path, os.O_CREATE|os.O_EXCL|os.O_RDWR, false)
	if errors.Is(err, fs.ErrExist) {
		return ErrLocked
	}
	return err
}

// stage lets write fill a new directory at path, in place of that of an earlier attempt.
func (d *Dir) stage(path string, write func(*Dir) error) error {
	if err := d.removeWith(os.RemoveAll, path); err != nil {
		return err
	}

	staged, err := OpenWith(path, Options{Hook: d.hook})
	if err != nil {
		return err
	}
	if err = staged.prepare(); err == nil {
		err = write(staged)
	}
	return cmp.Or(err, staged.Close(), d.lock.check())
}

// FinishReplace completes a Replace that was interrupted after its new store was durable. Otherwise it does nothing.
func (o *Offline) FinishReplace() error { return o.dir.finishReplace() }

func (d *Dir) finishReplace() error {
	names, err := listNames(d.path)
	if err != nil || !isWorkDir(filepath.Join(d.path, swapDir)) {
		return err
	}

	// Another version's store may have parts that we would leave behind. Its log is in one of these places.
	for _, store := range []string{filepath.Join(d.path, swapDir, newDir), d.path} {
		if _, err := readLog(store); errors.As(err, new(*wal.VersionError)) {
			return err
		}
	}

	if err := d.requireLock(); err != nil {
		return err
	}
	if err := d.swap(names); err != nil {
		return fmt.Errorf("%w; the old and the new data are both complete, so fix that and repeat the command", err)
	}
	return nil
}

// swap exchanges the parts of the old store for those in swapDir, from wherever an earlier call has stopped. names are
// the entries of the directory.
func (d *Dir) swap(names []string) error {
	swap := filepath.Join(d.path, swapDir)
	staged := filepath.Join(swap, newDir)
	// Only a restore stages a HistoryFile. After a repair, the old one still applies.
	pending, err := listMatching(staged, func(name string) bool { return isStorePart(name) || name == HistoryFile })
	if err != nil {
		return err
	}

	// A part is old as long as its replacement is pending. A marker may also have its temporary name: see readMarker.
	if err := d.syncDirs(d.path); err != nil {
		return err
	}
	for _, name := range names {
		if slices.Contains(pending, name) || name == MarkerFile+partSuffix {
			if err := d.moveToSwap(name); err != nil {
				return err
			}
		}
	}
	if err := d.syncDirs(swap, d.path); err != nil {
		return err
	}

	for _, name := range pending {
		if err := d.rename(filepath.Join(staged, name), filepath.Join(d.path, name)); err != nil {
			return err
		}
	}
	// An earlier call may have removed staged already.
	if err := d.syncDirs(d.path, existingAncestor(staged)); err != nil {
		return err
	}
	if err := d.returnUsersFiles(); err != nil {
		return err
	}
	return d.retireSwap(unusedKeptName(names))
}

// returnUsersFiles moves back what swap has taken along with the old log and snapshots, but isn't part of them.
func (d *Dir) returnUsersFiles() error {
	for dir, isOwn := range ownEntries {
		old := filepath.Join(d.path, swapDir, dir)
		if info, err := os.Lstat(old); err != nil || !info.IsDir() { // a link's target hasn't moved
			continue
		}

		names, err := listMatching(old, func(name string) bool { return !isOwn(name) })
		for _, name := range names {
			err = cmp.Or(err, d.rename(filepath.Join(old, name), filepath.Join(d.path, dir, name)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// moveToSwap moves an entry of the directory into swapDir. A symbolic link keeps leading to the same file.
func (d *Dir) moveToSwap(name string) error {
	from := filepath.Join(d.path, name)
	to := filepath.Join(d.path, swapDir, name)
	target, err := relativeTarget(from)
	if err != nil {
		return err
	}
	if target == "" {
		if exists(to) {
			return fmt.Errorf("%s was created after the repair began, and must be moved away", from)
		}
		return d.rename(from, to)
	}

	err = d.step("link", func() error { return os.Symlink(".."+string(filepath.Separator)+target, to) })
	if err != nil && !errors.Is(err, fs.ErrExist) { // an earlier attempt may have created it
		return err
	}
	if err := d.syncDirs(filepath.Dir(to)); err != nil {
		return err
	}
	return d.removeWith(os.Remove, from)
}

// relativeTarget returns the target of path if that is a relative symbolic link, and otherwise "".
func relativeTarget(path string) (string, error) {
	if info, err := os.Lstat(path); err != nil || info.Mode().Type() != fs.ModeSymlink {
		return "", err
	}

	target, err := os.Readlink(path)
	if filepath.IsAbs(target) {
		return "", nil
	}
	return target, err
}

// retireSwap renames swapDir, which now holds the old store, to keptName. If there was no old store, it removes it.
func (d *Dir) retireSwap(keptName string) error {
	swap := filepath.Join(d.path, swapDir)
	if err := d.removeWith(os.RemoveAll, filepath.Join(swap, newDir)); err != nil {
		return err
	}
	old, err := listNames(swap)
	if err != nil {
		return err
	}

	if len(old) == 0 {
		err = d.removeWith(os.Remove, swap)
	} else {
		err = d.rename(swap, filepath.Join(d.path, keptName))
	}
	if err != nil {
		return err
	}
	return d.syncDirs(d.path)
}

// unusedKeptName returns the first name of the form damaged-N that is not among names.
func unusedKeptName(names []string) string {
	for i := 1; ; i++ {
		if name := fmt.Sprint(keptPrefix, i); !slices.Contains(names, name) {
			return name
		}
	}
}
