package files

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Log holds the raw contents of a directory's log files.
type Log struct {
	// Files are the paths of the segments, oldest first, and Segments their contents.
	Files    []string
	Segments [][]byte
}

// Read reads the log of a directory without changing anything. It returns ErrLocked if a member uses the directory, and
// an error that matches fs.ErrNotExist if there is none.
func Read(path string) (l Log, err error) {
	// Reading damages nothing, so it is allowed on a host without locks.
	lock, err := lockDir(path, os.O_RDONLY, true)
	if err != nil {
		return l, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	return readLog(filepath.Join(path, "log"))
}

// ReadLog returns the readable part of the log, and the first error. It modifies nothing.
func (d *Dir) ReadLog() (Log, error) { return readLog(d.logPath()) }

// readLog reads all WAL files under path. It continues after errors, and returns the first one with what it could
// read.
func readLog(path string) (l Log, firstErr error) {
	volumes, firstErr := listNumbered(path)
	if errors.Is(firstErr, fs.ErrNotExist) {
		return l, nil
	}

	for _, volume := range volumes {
		names, err := listNumbered(filepath.Join(path, volume))
		firstErr = cmp.Or(firstErr, err)
		for _, name := range names {
			file := filepath.Join(path, volume, name)
			data, err := os.ReadFile(file) // returns partial data on error
			firstErr = cmp.Or(firstErr, err)
			l.Files = append(l.Files, file)
			l.Segments = append(l.Segments, data)
		}
	}
	return l, firstErr
}
