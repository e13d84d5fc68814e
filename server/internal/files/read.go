package files

import (
	"strconv"
	"sync"

	"github.com/castaway-kv/castaway/internal/say"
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

	disk Disk
}

// Size returns the bytes in l's segments.
func (l *Log) Size() (size int64) {
	for _, segment := range l.Segments {
		size += segment.Size
	}
	return size
}

// readLog reads the log. If it returns a *wal.VersionError, the directory's other files may be in an unknown format
// too, so nobody should judge or change them.
func (f *Folder) readLog() (l Log, err error) {
	l.disk = f.disk
	l.Marker, l.MarkerErr = f.readMarker()
	if l.Snapshots, err = f.listSnapshots(); err != nil {
		return l, err
	}

	volumes, err := f.listNumbered(f.join(logDir))
	if err != nil {
		return l, err
	}
	for _, volume := range volumes {
		l.NewestVolume, _ = strconv.ParseUint(volume, 10, 64) // listNumbered has checked it
		names, err := f.listNumbered(f.join(logDir, volume))
		if err != nil {
			return l, err
		}
		for _, name := range names {
			l.Files = append(l.Files, f.join(logDir, volume, name))
		}
	}

	err = l.scanFiles()
	return l, err
}

// scanFiles fills in l.Segments. Getting new memory from the system takes most of the time, so the buffers are reused.
func (l *Log) scanFiles() error {
	buffers := sync.Pool{New: func() any { return new([]byte) }}
	l.Segments = make([]wal.Segment, len(l.Files))
	return l.disk.Each(len(l.Files), func(i int) (err error) {
		buffer := buffers.Get().(*[]byte)
		if *buffer, err = l.disk.ReadFile(l.Files[i], *buffer); err != nil {
			return err
		}
		l.Segments[i] = wal.Scan(i, *buffer)
		if err := l.Segments[i].CheckVersion(); err != nil {
			return say.Errorf("%s: %w", l.Files[i], err)
		}

		if i == len(l.Files)-1 {
			l.newest = *buffer
		} else {
			buffers.Put(buffer)
		}
		return nil
	})
}

// listSnapshots returns the sorted names of the complete snapshots.
func (f *Folder) listSnapshots() ([]string, error) {
	return f.listMatching(f.join(snapshotDir), isSnapshotName)
}
