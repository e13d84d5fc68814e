package files

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/say"
)

// Offline is a data directory that no member uses. Its store can be read, and replaced as a whole, but not modified.
type Offline struct {
	*Folder
	dir  *Dir
	host OfflineDisk
}

// OpenOffline locks a directory without changing it. The directory need not exist, and hook may be nil. It returns
// ErrLocked.
func OpenOffline(path string, disk OfflineDisk, hook StepHook) (*Offline, error) {
	d := newUnlocked(path, Options{Disk: disk, Hook: hook})
	o := &Offline{&d.Folder, d, disk}

	// Reading damages nothing, so it is allowed on a host without locks. A member can't write without the lock file.
	if err := o.lock(false); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrNoLock) {
		return nil, err
	}
	return o, nil
}

func (o *Offline) lock(isNew bool) error {
	return o.dir.lockWith(func(path string) (io.Closer, error) { return o.host.LockOnly(path, isNew) })
}

// Close unlocks the directory.
func (o *Offline) Close() error {
	o.dir.err = ErrClosed
	if o.dir.lock.Closer == nil {
		return nil
	}
	return o.dir.lock.Close()
}

// ReadLog reads the log, which is empty if there is no directory. It returns ErrUnfinished if an interrupted Replace
// has left no store to read.
func (o *Offline) ReadLog() (Log, error) {
	if err := o.checkFinished(); err != nil {
		return Log{}, err
	}
	return o.readLog()
}

// IsEmpty reports whether the directory is absent, or holds nobody's data.
func (o *Offline) IsEmpty() (bool, error) {
	names, err := o.listNames(o.path)
	// A freshly formatted volume already has lost+found.
	isData := func(name string) bool {
		return !slices.Contains([]string{"lost+found", lockName, emptyBallast, writtenBallast, stagingDir}, name)
	}
	return !slices.ContainsFunc(names, isData), err
}

// Replacement describes what Replace will do with the old store.
type Replacement struct {
	// KeptIn is the directory to which its files will be moved.
	KeptIn string
	// Links lists its parts that are symbolic links. They are moved too, so the new store does not use their targets.
	Links []string
}

// PlanReplace changes nothing. It returns an error if Replace could not move the old store, or would leave files that
// the server can't use.
func (o *Offline) PlanReplace() (plan Replacement, err error) {
	names, err := o.listNames(o.path)
	if err != nil {
		return plan, err
	}
	for _, name := range []string{stagingDir, swapDir} {
		if work := o.join(name); o.exists(work) && !o.isWorkDir(work) {
			return plan, say.Errorf("%s is in the way and isn't Castaway's: move it elsewhere", work)
		}
	}
	plan.KeptIn = o.join(unusedKeptName(names))

	parts := lists.Filter(names, isStorePart)
	if len(parts) == 0 {
		return plan, o.host.CheckOwner(o.existingAncestor(o.path))
	}
	for _, name := range parts {
		part := o.join(name)
		if err := o.host.CheckOwner(part); err != nil {
			return plan, err
		}

		if info, _ := o.disk.Lstat(part); info.Mode.Type() == fs.ModeSymlink {
			plan.Links = append(plan.Links, part)
		} else if o.host.IsMountPoint(part) {
			return plan, say.Errorf("%s is a mount point, which can't be moved aside: "+
				"copy %s to a single file system, and repair the copy", part, o.path)
		}
	}
	return plan, nil
}

// Replace atomically gives the directory a new store, with which write fills an empty Dir. It creates the directory if
// necessary. The old store is kept as PlanReplace describes.
func (o *Offline) Replace(write func(*Dir) error) error {
	d := o.dir
	if _, err := o.PlanReplace(); err != nil {
		return err
	}
	if err := o.beginStaging(); err != nil {
		return err
	}

	staging := d.join(stagingDir)
	if err := d.stage(filepath.Join(staging, newDir), write); err != nil {
		// The disk may be full. stagingDir itself stays, so that no member starts with an empty store.
		_ = d.removeWith(d.removeAll, filepath.Join(staging, newDir)) // the next attempt removes it too
		if cause, ok := errors.AsType[*fs.PathError](err); ok {
			err = cause // without the advice for a running member
		}
		return say.Errorf("%w; no data was changed, so fix that and repeat the command", err)
	}

	// This rename is the moment at which the new store replaces the old one.
	if err := d.rename(staging, d.join(swapDir)); err != nil {
		return err
	}
	return o.FinishReplace()
}

// beginStaging durably creates stagingDir. That precedes even the lock file, because it keeps a member from starting
// with an empty store.
func (o *Offline) beginStaging() error {
	d := o.dir
	if err := d.checkWritable("replacing the store"); err != nil {
		return err
	}
	if err := d.step("make", func() error {
		return cmp.Or(d.makeDirs(d.path), d.makeDirs(d.join(stagingDir)))
	}); err != nil {
		return err
	}

	// This attempt or an earlier one may have created any directory on the way, up to the file system's root.
	for path := d.path; path != filepath.Dir(path) && !o.host.IsMountPoint(path); path = filepath.Dir(path) {
		if err := d.syncParent(path); err != nil {
			return err
		}
	}
	if err := d.syncDirs(d.path); err != nil {
		return err
	}
	return o.requireLock()
}

// requireLock locks the directory if OpenOffline found no lock file.
func (o *Offline) requireLock() error {
	if o.dir.lock.Closer != nil {
		return nil
	}
	if err := o.host.CheckOwner(o.path); err != nil {
		return err
	}

	// If the lock file has appeared, somebody may have changed what the caller has read.
	err := o.lock(true)
	if errors.Is(err, fs.ErrExist) {
		return ErrLocked
	}
	return err
}

// stage lets write fill a new directory at path, in place of that of an earlier attempt.
func (d *Dir) stage(path string, write func(*Dir) error) error {
	if err := d.removeWith(d.removeAll, path); err != nil {
		return err
	}

	staged, err := OpenWith(path, Options{Disk: d.disk, Hook: d.hook})
	if err != nil {
		return err
	}
	if err = staged.prepare(); err == nil {
		err = write(staged)
	}
	return cmp.Or(err, staged.Close(), d.lock.Check(d.disk))
}

// FinishReplace completes a Replace that was interrupted after its new store was durable. Otherwise it does nothing.
func (o *Offline) FinishReplace() error { return o.dir.finishReplace(o.requireLock) }
