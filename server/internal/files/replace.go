package files

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/internal/say"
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
func (f *Folder) isWorkDir(path string) bool {
	if info, err := f.disk.Lstat(path); err != nil || !info.Mode.IsDir() {
		return false
	}
	names, _ := f.listNames(path) // if it's unreadable, the caller will fail to use it
	return len(names) == 0 || slices.Contains(names, newDir) || slices.ContainsFunc(names, isStorePart)
}

// ErrUnfinished is returned when a directory has no complete store, because Replace was interrupted or has failed.
var ErrUnfinished = errors.New("a restore or repair did not finish")

// checkFinished returns ErrUnfinished if the directory would otherwise look empty or damaged.
func (f *Folder) checkFinished() error {
	names, err := f.listNames(f.path)
	switch {
	case slices.Contains(names, swapDir) && f.isWorkDir(f.join(swapDir)):
		return say.Errorf("%s: %w, but its data is complete: repeat the command, or start the server",
			f.path, ErrUnfinished)
	case slices.Contains(names, stagingDir) && !f.hasStore(names):
		return say.Errorf("%s: %w: repeat castaway restore, or remove %s to start with an empty store",
			f.path, ErrUnfinished, f.join(stagingDir))
	}
	return err
}

// hasStore reports whether the directory, whose entries are names, has any file of a store.
func (f *Folder) hasStore(names []string) bool {
	// After an error, the caller refuses the directory, which is safe.
	volumes, _ := f.listNumbered(f.join(logDir))
	snapshots, _ := f.listSnapshots()
	return slices.Contains(names, IdentityFile) || slices.Contains(names, MarkerFile) || len(volumes)+len(snapshots) > 0
}

// finishReplace completes an interrupted Replace, if there is one. It calls lock before it changes anything.
func (d *Dir) finishReplace(lock func() error) error {
	names, err := d.listNames(d.path)
	if err != nil || !slices.Contains(names, swapDir) || !d.isWorkDir(d.join(swapDir)) {
		return err
	}

	// Another version's store may have parts that we would leave behind. Its log is in one of these places.
	for _, store := range []string{d.join(swapDir, newDir), d.path} {
		_, err := At(store, d.disk).readLog()
		if _, ok := errors.AsType[*wal.VersionError](err); ok {
			return err
		}
	}

	if err := lock(); err != nil {
		return err
	}
	if err := d.swap(names); err != nil {
		return say.Errorf("%w; the old and the new data are both complete, so fix that and repeat the command", err)
	}
	return nil
}

// swap exchanges the parts of the old store for those in swapDir, from wherever an earlier call has stopped. names are
// the entries of the directory.
func (d *Dir) swap(names []string) error {
	swap := d.join(swapDir)
	staged := filepath.Join(swap, newDir)
	// Only a restore stages a HistoryFile. After a repair, the old one still applies.
	pending, err := d.listMatching(staged, func(name string) bool { return isStorePart(name) || name == HistoryFile })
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
		if err := d.rename(filepath.Join(staged, name), d.join(name)); err != nil {
			return err
		}
	}
	// An earlier call may have removed staged already.
	if err := d.syncDirs(d.path, d.existingAncestor(staged)); err != nil {
		return err
	}
	if err := d.returnUsersFiles(); err != nil {
		return err
	}
	return d.retireSwap(unusedKeptName(names))
}

// returnUsersFiles moves back what swap has taken along with the old log and snapshots, but isn't part of them.
func (d *Dir) returnUsersFiles() error {
	for _, own := range ownEntries {
		old := d.join(swapDir, own.dir)
		if info, err := d.disk.Lstat(old); err != nil || !info.Mode.IsDir() { // a link's target hasn't moved
			continue
		}

		names, err := d.listMatching(old, func(name string) bool { return !own.isOwn(name) })
		for _, name := range names {
			err = cmp.Or(err, d.rename(filepath.Join(old, name), d.join(own.dir, name)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// moveToSwap moves an entry of the directory into swapDir. A symbolic link keeps leading to the same file.
func (d *Dir) moveToSwap(name string) error {
	from := d.join(name)
	to := d.join(swapDir, name)
	info, err := d.disk.Lstat(from)
	if err != nil {
		return err
	}
	if info.Target == "" || filepath.IsAbs(info.Target) {
		if d.exists(to) {
			return say.Errorf("%s was created after the repair began, and must be moved away", from)
		}
		return d.rename(from, to)
	}

	err = d.step("link", func() error { return d.disk.Symlink(".."+string(filepath.Separator)+info.Target, to) })
	if err != nil && !errors.Is(err, fs.ErrExist) { // an earlier attempt may have created it
		return err
	}
	if err := d.syncDirs(filepath.Dir(to)); err != nil {
		return err
	}
	return d.removeWith(d.disk.Remove, from)
}

// retireSwap renames swapDir, which now holds the old store, to keptName. If there was no old store, it removes it.
func (d *Dir) retireSwap(keptName string) error {
	swap := d.join(swapDir)
	if err := d.removeWith(d.removeAll, filepath.Join(swap, newDir)); err != nil {
		return err
	}
	old, err := d.listNames(swap)
	if err != nil {
		return err
	}

	if len(old) == 0 {
		err = d.removeWith(d.disk.Remove, swap)
	} else {
		err = d.rename(swap, d.join(keptName))
	}
	if err != nil {
		return err
	}
	return d.syncDirs(d.path)
}

// unusedKeptName returns the first name of the form damaged-N that is not among names.
func unusedKeptName(names []string) string {
	for i := 1; ; i++ {
		if name := keptPrefix + strconv.Itoa(i); !slices.Contains(names, name) {
			return name
		}
	}
}

// existingAncestor returns path if it exists, and otherwise the nearest directory above it that does.
func (f *Folder) existingAncestor(path string) string {
	for path != filepath.Dir(path) && f.isMissing(path) {
		path = filepath.Dir(path)
	}
	return path
}
