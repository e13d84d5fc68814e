package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Backup makes a durable copy of the directory at the new path to. It uses hard links where possible, so existing
// files must not be modified afterward.
func (d *Dir) Backup(to string) error {
	if err := os.Mkdir(to, dirMode); err != nil {
		return err
	}
	err := filepath.WalkDir(d.path, func(path string, entry fs.DirEntry, err error) error {
		name, err2 := filepath.Rel(d.path, path)
		if err := errors.Join(err, err2); err != nil || name == "." {
			return err
		}
		return linkOrCopy(path, filepath.Join(to, name), entry)
	})
	if err == nil {
		err = syncDirs(to)
	}
	if err != nil {
		_ = os.RemoveAll(to) // report the first error
	}
	return err
}

func linkOrCopy(path, to string, entry fs.DirEntry) error {
	switch {
	case entry.IsDir():
		return os.Mkdir(to, dirMode)
	case entry.Name() == "lock": // a hard link would lock both directories
		return os.WriteFile(to, nil, fileMode)
	case os.Link(path, to) == nil:
		return nil
	}
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, syscall.EIO) { // keep the data before an unreadable sector
		return err
	}
	if err := os.WriteFile(to, data, fileMode); err != nil {
		return err
	}
	return syncFile(to)
}

// syncDirs syncs the directory at path, its subdirectories and its parent.
func syncDirs(path string) error {
	err := filepath.WalkDir(path, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		return syncDir(path)
	})
	return errors.Join(err, syncDir(filepath.Dir(path)))
}
