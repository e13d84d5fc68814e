package files

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
)

// Log holds the raw contents of a directory's log files, and the evidence of how much they must contain.
type Log struct {
	// Files are the paths of the segments, oldest first, and Segments their contents.
	Files    []string
	Segments [][]byte
	// NewestVolume is the number of the newest volume, even if that has no files, or 0.
	NewestVolume uint64
	// Snapshots are the names of the complete snapshots, in order.
	Snapshots []string
	// Marker is zero if MarkerErr is not nil. That error matches fs.ErrNotExist if there is no marker.
	Marker    Marker
	MarkerErr error
}

// Size returns the bytes in l's segments.
func (l *Log) Size() (size int64) {
	for _, segment := range l.Segments {
		size += int64(len(segment))
	}
	return size
}

// Read reads the log of a directory without changing anything. It returns ErrLocked if a member uses the directory. If
// there is no directory, the log is empty.
func Read(path string) (l Log, err error) {
	// Reading damages nothing, so it is allowed on a host without locks. A member can't write without the lock file.
	switch lock, lockErr := lockDir(path, os.O_RDONLY, true); {
	case lockErr == nil:
		defer func() { err = errors.Join(err, lock.Close()) }()
	case !errors.Is(lockErr, fs.ErrNotExist):
		return l, lockErr
	}
	return readLog(path)
}

// ReadLog returns the readable part of the log, and the first error. It modifies nothing.
func (d *Dir) ReadLog() (Log, error) { return readLog(d.path) }

// readLog reads the log of the directory at path. It continues after errors, and returns the first one with what it
// could read.
func readLog(path string) (l Log, firstErr error) {
	l.Marker, l.MarkerErr = readMarker(path)
	l.Snapshots, _ = fs.Glob(os.DirFS(filepath.Join(path, "snapshot")), "*-*-*") // the pattern is valid

	volumes, firstErr := listNumbered(filepath.Join(path, "log"))
	if errors.Is(firstErr, fs.ErrNotExist) {
		return l, nil
	}

	for _, volume := range volumes {
		l.NewestVolume, _ = strconv.ParseUint(volume, 10, 64) // listNumbered has checked it
		names, err := listNumbered(filepath.Join(path, "log", volume))
		firstErr = cmp.Or(firstErr, err)
		for _, name := range names {
			file := filepath.Join(path, "log", volume, name)
			data, err := os.ReadFile(file) // returns partial data on error
			firstErr = cmp.Or(firstErr, err)
			l.Files = append(l.Files, file)
			l.Segments = append(l.Segments, data)
		}
	}
	return l, firstErr
}
