package files

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/castaway-kv/castaway/replica/wal"
)

// Log holds the records of a directory's log files, and the evidence of how much they must contain.
type Log struct {
	// Files are the paths of the segments, oldest first, and Segments their contents.
	Files    []string
	Segments []wal.Segment
	// newest holds the bytes of the last file.
	newest []byte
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
		size += segment.Size
	}
	return size
}

// readLog reads the log of the directory at path. If it returns a *wal.VersionError, the directory's other files may be
// in an unknown format too, so nobody should judge or change them.
func readLog(path string) (l Log, err error) {
	l.Marker, l.MarkerErr = readMarker(path)
	if l.Snapshots, err = listSnapshots(path); err != nil {
		return l, err
	}

	volumes, err := listNumbered(filepath.Join(path, logDir))
	if err != nil {
		return l, err
	}
	for _, volume := range volumes {
		l.NewestVolume, _ = strconv.ParseUint(volume, 10, 64) // listNumbered has checked it
		names, err := listNumbered(filepath.Join(path, logDir, volume))
		if err != nil {
			return l, err
		}
		for _, name := range names {
			l.Files = append(l.Files, filepath.Join(path, logDir, volume, name))
		}
	}

	err = l.scanFiles()
	return l, err
}

// scanFiles fills in l.Segments. Getting new memory from the system takes most of the time, so the buffers are reused.
func (l *Log) scanFiles() error {
	buffers := sync.Pool{New: func() any { return new(bytes.Buffer) }}
	l.Segments = make([]wal.Segment, len(l.Files))
	return inParallel(l.Files, func(i int, file string) error {
		buffer := buffers.Get().(*bytes.Buffer)
		if err := readInto(buffer, file); err != nil {
			return err
		}
		l.Segments[i] = wal.Scan(i, buffer.Bytes())
		if err := l.Segments[i].CheckVersion(); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}

		if i == len(l.Files)-1 {
			l.newest = buffer.Bytes()
		} else {
			buffers.Put(buffer)
		}
		return nil
	})
}

// readInto replaces the contents of buffer by those of a file.
func readInto(buffer *bytes.Buffer, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read-only

	info, err := f.Stat()
	if err != nil {
		return err
	}
	readSize := min(info.Size(), 1<<30) + bytes.MinRead
	buffer.Reset()
	buffer.Grow(int(readSize))

	// The buffer may be far larger than the file. In WebAssembly, a read allocates and copies all that it asks for.
	for err == nil {
		_, err = io.CopyN(buffer, f, readSize)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// inParallel calls do for each file, on all CPUs, and returns one of the errors. A large log has thousands of files.
func inParallel(files []string, do func(i int, file string) error) error {
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i, file := range files {
		group.Go(func() error { return do(i, file) })
	}
	return group.Wait()
}

// listSnapshots returns the sorted names of the complete snapshots of the data directory at path.
func listSnapshots(path string) ([]string, error) {
	return listMatching(filepath.Join(path, snapshotDir), isSnapshotName)
}

// listMatching is like listNames, but returns only the names that match.
func listMatching(path string, match func(name string) bool) ([]string, error) {
	names, err := listNames(path)
	return slices.DeleteFunc(names, func(name string) bool { return !match(name) }), err
}

// listNames returns the sorted names in a directory, or none if it does not exist.
func listNames(path string) (names []string, err error) {
	entries, err := os.ReadDir(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, checkLink(path)
	}

	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

// checkLink returns an error if path is a symbolic link that leads nowhere. Its data is probably not lost, but on a
// disk that is not mounted.
func checkLink(path string) error {
	if !exists(path) {
		return nil // there is no link
	}

	_, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s is a symbolic link whose target does not exist: mount or create that first", path)
	}
	return err
}
