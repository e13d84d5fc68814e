package files

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/say"
)

// Only the owner has access to the data.
const (
	DirMode  = 0o700
	FileMode = 0o600
)

// Folder gives access to the small files of a data directory, without locking it. It is part of [Dir] and [Offline].
type Folder struct {
	disk Disk
	path string
	// hook, if not nil, wraps each mutating file system operation, so that tests can inject failures.
	hook StepHook
}

// StepHook wraps one file system operation. Tests use it to inject a failure before or after the operation.
type StepHook func(name string, do func() error) error

// At returns the Folder at path. If path is empty, the Folder has no files and discards what is written to it.
func At(path string, disk Disk) *Folder { return &Folder{disk: disk, path: path} }

// Path returns the path of the directory.
func (f *Folder) Path() string { return f.path }

// Disk returns the disk that holds the directory.
func (f *Folder) Disk() Disk { return f.disk }

// join returns the path of an entry in the directory or below it.
func (f *Folder) join(names ...string) string { return filepath.Join(f.path, filepath.Join(names...)) }

// ReadFile returns the contents of a small file in the directory. The error matches fs.ErrNotExist if there is none.
func (f *Folder) ReadFile(name string) ([]byte, error) {
	if f.path == "" {
		return nil, fs.ErrNotExist
	}
	return f.disk.ReadFile(f.join(name), nil)
}

// writeFile writes a small file atomically and durably.
func (f *Folder) writeFile(name string, data []byte) error {
	path := f.join(name)
	var file Writer
	err := f.step("write file", func() (err error) {
		if file, err = f.disk.OpenWriter(path+partSuffix, true); err == nil {
			_, err = file.WriteAt(data, 0)
		}
		return err
	})
	if file != nil {
		defer file.Close() //nolint:errcheck // it is only still open after an error
	}
	if err != nil {
		return err
	}
	return f.publish(file, path+partSuffix, path)
}

// publish syncs and closes the file at path, renames it to finalPath, and syncs the directory.
func (f *Folder) publish(file Writer, path, finalPath string) error {
	if err := f.step("sync file", file.SyncAndClose); err != nil {
		return err
	}
	if err := f.rename(path, finalPath); err != nil {
		return err
	}
	return f.stepOn("sync name", f.disk.SyncDir, filepath.Dir(finalPath))
}

// edit opens an existing file, calls change, and closes the file.
func (f *Folder) edit(path string, change func(Writer) error) error {
	file, err := f.disk.OpenWriter(path, false)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // it is only still open after an error
	return change(file)
}

// syncFile makes a file durable.
func (f *Folder) syncFile(path string) error { return f.edit(path, Writer.SyncAndClose) }

// truncate changes the size of a file.
func (f *Folder) truncate(path string, size int64) error {
	return f.edit(path, func(file Writer) error { return cmp.Or(file.Truncate(size), file.Close()) })
}

// step runs the file system operation op, through the fault injection hook if there is one.
func (f *Folder) step(opName string, op func() error) error {
	if f.hook != nil {
		return f.hook(opName, op)
	}
	return op()
}

// stepOn is step for an operation on one path.
func (f *Folder) stepOn(opName string, op func(path string) error, path string) error {
	return f.step(opName, func() error { return op(path) })
}

// makeDirs creates a directory and its parents, unless they exist.
func (f *Folder) makeDirs(path string) error { return f.makeDirsWith(path, DirMode) }

func (f *Folder) makeDirsWith(path string, mode fs.FileMode) error {
	// A sandbox may hide the parents, so they are only touched if they are missing.
	mkdirErr := f.disk.Mkdir(path, mode)
	if parent := filepath.Dir(path); errors.Is(mkdirErr, fs.ErrNotExist) && parent != path {
		// Others may enter the parents, so that it is enough to change the owner of the directory itself.
		if err := f.makeDirsWith(parent, 0o755); err != nil {
			return err
		}
		if err := f.syncParent(parent); err != nil { // or a power failure could take the whole store
			return err
		}
		mkdirErr = f.disk.Mkdir(path, mode)
	}
	if mkdirErr == nil {
		return nil
	}

	switch info, err := f.disk.Stat(path); {
	case err == nil && info.Mode.IsDir():
		return nil
	case err == nil:
		return &fs.PathError{Op: "mkdir", Path: path, Err: syscall.ENOTDIR}
	case isNotGranted(err):
		return say.Errorf("the WASI host has not granted access to %s: %w", path, fs.ErrPermission)
	case errors.Is(err, fs.ErrPermission) && !errors.Is(mkdirErr, fs.ErrPermission):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return cmp.Or(f.checkLink(path), mkdirErr)
	case errors.Is(mkdirErr, fs.ErrExist):
		return err
	}
	return mkdirErr
}

// removeAll removes path and all that it contains, if it exists.
func (f *Folder) removeAll(path string) error {
	info, err := f.disk.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	if info.Mode.IsDir() {
		var names []string
		names, err = f.disk.List(path)
		for _, name := range names {
			err = cmp.Or(err, f.removeAll(filepath.Join(path, name)))
		}
	}
	if err != nil {
		return err
	}
	return f.disk.Remove(path)
}

// syncParent makes the name of a new directory durable, if it has the permission to read the parent.
func (f *Folder) syncParent(path string) error {
	if err := f.syncDirs(filepath.Dir(path)); !errors.Is(err, fs.ErrPermission) && !isNotGranted(err) {
		return err
	}
	return nil
}

// isNotGranted reports whether err is Go's error for a path outside the directories that a WASI host has granted.
func isNotGranted(err error) bool { return runtime.GOOS == "wasip1" && errors.Is(err, syscall.EBADF) }

// syncDirs syncs directories in the given order.
func (f *Folder) syncDirs(paths ...string) error {
	for _, path := range paths {
		if err := f.stepOn("sync", f.disk.SyncDir, path); err != nil {
			return err
		}
	}
	return nil
}

// listMatching is like listNames, but returns only the names that match.
func (f *Folder) listMatching(path string, match func(name string) bool) ([]string, error) {
	names, err := f.listNames(path)
	return lists.Filter(names, match), err
}

// listNames returns the sorted names in a directory, or none if it does not exist.
func (f *Folder) listNames(path string) ([]string, error) {
	names, err := f.disk.List(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, f.checkLink(path)
	}
	slices.Sort(names)
	return names, err
}

// checkLink returns an error if path is a symbolic link that leads nowhere. Its data is probably not lost, but on a
// disk that is not mounted.
func (f *Folder) checkLink(path string) error {
	if !f.exists(path) {
		return nil // there is no link
	}

	_, err := f.disk.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return say.Errorf("%s is a symbolic link whose target does not exist: mount or create that first", path)
	}
	return err
}

// exists reports whether there is anything at path, even a symbolic link that leads nowhere.
func (f *Folder) exists(path string) bool {
	_, err := f.disk.Lstat(path)
	return err == nil
}

// isMissing reports whether path certainly leads to no file.
func (f *Folder) isMissing(path string) bool {
	_, err := f.disk.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

func (f *Folder) isEmptyFile(path string) bool {
	info, err := f.disk.Lstat(path)
	return err == nil && info.Mode.IsRegular() && info.Size == 0
}
