package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Backup makes a durable copy of the directory at backupPath, which must not exist. It uses hard links where possible,
// so existing files must not be modified afterward.
func (d *Dir) Backup(backupPath string) error {
	if err := os.Mkdir(backupPath, dirMode); err != nil {
		return err
	}

	err := filepath.WalkDir(d.path, func(path string, entry fs.DirEntry, err error) error {
		name, err2 := filepath.Rel(d.path, path)
		if err := errors.Join(err, err2); err != nil || name == "." {
			return err
		}
		return linkOrCopy(path, filepath.Join(backupPath, name), entry)
	})
	if err == nil {
		err = syncDirs(backupPath)
	}

	if err != nil {
		_ = os.RemoveAll(backupPath) // report the first error
	}
	return err
}

// linkOrCopy hard-links a file for a backup, or copies it if linking fails. Directories and the lock file are created
// empty instead.
func linkOrCopy(srcPath, dstPath string, entry fs.DirEntry) error {
	switch {
	case entry.IsDir():
		return os.Mkdir(dstPath, dirMode)
	case entry.Name() == "lock": // a hard link would lock both directories
		return os.WriteFile(dstPath, nil, fileMode)
	case os.Link(srcPath, dstPath) == nil:
		return nil
	}

	data, err := os.ReadFile(srcPath)
	if err != nil && !errors.Is(err, syscall.EIO) { // keep the data before an unreadable sector
		return err
	}
	if err := os.WriteFile(dstPath, data, fileMode); err != nil {
		return err
	}
	return syncFile(dstPath)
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
