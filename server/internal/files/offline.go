package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Offline is a data directory that no member uses. Its store can be read, and replaced as a whole, but not modified.
type Offline struct{ dir Dir }

// OpenOffline locks a directory without changing it. The directory need not exist, and hook may be nil. It returns
// ErrLocked.
func OpenOffline(path string, hook StepHook) (*Offline, error) {
	o := &Offline{Dir{path: filepath.Clean(path), hook: hook}}

	// Reading damages nothing, so it is allowed on a host without locks. A member can't write without the lock file.
	var err error
	o.dir.lock, err = lockDir(path, os.O_RDONLY, false)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrNoLock) {
		return nil, err
	}
	return o, nil
}

// Close unlocks the directory.
func (o *Offline) Close() error {
	o.dir.err = ErrClosed
	if o.dir.lock.Closer == nil {
		return nil
	}
	return o.dir.lock.Close()
}

// Path returns the path of the directory.
func (o *Offline) Path() string { return o.dir.path }

// ReadLog reads the log, which is empty if there is no directory. It returns ErrUnfinished if an interrupted Replace
// has left no store to read.
func (o *Offline) ReadLog() (Log, error) {
	if err := checkFinished(o.dir.path); err != nil {
		return Log{}, err
	}
	return readLog(o.dir.path)
}

// IsEmpty reports whether the directory is absent, or holds nobody's data.
func (o *Offline) IsEmpty() (bool, error) {
	names, err := listNames(o.dir.path)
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
	path := o.dir.path
	names, err := listNames(path)
	if err != nil {
		return plan, err
	}
	for _, name := range []string{stagingDir, swapDir} {
		if work := filepath.Join(path, name); exists(work) && !isWorkDir(work) {
			return plan, fmt.Errorf("%s is in the way and isn't Castaway's: move it elsewhere", work)
		}
	}
	plan.KeptIn = filepath.Join(path, unusedKeptName(names))

	parts := slices.DeleteFunc(names, func(name string) bool { return !isStorePart(name) })
	if len(parts) == 0 {
		return plan, checkOwner(existingAncestor(path))
	}
	for _, name := range parts {
		part := filepath.Join(path, name)
		if err := checkOwner(part); err != nil {
			return plan, err
		}

		if _, err := os.Readlink(part); err == nil {
			plan.Links = append(plan.Links, part)
		} else if isMountPoint(part) {
			return plan, fmt.Errorf("%s is a mount point, which can't be moved aside: "+
				"copy %s to a single file system, and repair the copy", part, path)
		}
	}
	return plan, nil
}

// existingAncestor returns path if it exists, and otherwise the nearest directory above it that does.
func existingAncestor(path string) string {
	for path != filepath.Dir(path) {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		path = filepath.Dir(path)
	}
	return path
}
