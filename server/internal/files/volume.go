package files

import (
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/replica/wal"
)

// SegmentSize is the size in bytes at which the log starts a new file. It is small because tidwall/wal keeps the newest
// file in memory, and copies it as it grows.
const SegmentSize = 1 << 20

// volumeName returns the name of the WAL directory (volume) or file whose first record has the given number. It
// matches the file names of tidwall/wal.
func volumeName(number uint64) string { return say.Sprintf("%020d", number) }

// listNumbered returns the sorted names in path that are record numbers: WAL directories, or the files in one.
func (f *Folder) listNumbered(path string) ([]string, error) { return f.listMatching(path, isNumbered) }

func isNumbered(name string) bool {
	number, err := strconv.ParseUint(name, 10, 64)
	return err == nil && name == volumeName(number)
}

// Load reads the log and passes it to accept, which may open snapshots. If accept returns an error, so does Load, and
// the directory stays untouched. Otherwise, Load prepares the directory for writes. Call it once, before any of them.
func (d *Dir) Load(accept func(Log) error) error {
	l, err := d.readLog()
	if err != nil {
		return err
	}
	if err := accept(l); err != nil {
		return err
	}

	return d.mutate("loading the log", func() error {
		if err := d.prepare(); err != nil {
			return err
		}

		for _, file := range l.Files {
			d.setNeeded(file, true)
		}
		for _, name := range l.Snapshots {
			d.setNeeded(d.join(snapshotDir, name), true)
		}
		d.loaded = l.Files
		d.marker = l.Marker
		if l.MarkerErr == nil {
			if err := d.keepMarker(); err != nil {
				return err
			}
		}
		return d.syncLoaded(&l)
	})
}

// syncLoaded makes a loaded log durable. If the process died but the machine didn't, parts of it may exist only in the
// page cache.
func (d *Dir) syncLoaded(l *Log) error {
	if n := len(l.Files); n > 0 {
		written := trimAllocated(l.newest) // the rest may be a hole, for which a full disk has no room
		if err := d.step("rewrite", func() error { return d.rewrite(l.Files[n-1], written) }); err != nil {
			return err
		}
	}

	// Sync from the inside out: the files, then their directories (volumes), and last the log's directory.
	if err := d.step("sync", func() error {
		return d.disk.Each(len(l.Files), func(i int) error { return d.syncFile(l.Files[i]) })
	}); err != nil {
		return err
	}

	volumes := slices.Compact(lists.Map(l.Files, filepath.Dir))
	slices.Reverse(volumes)
	return d.syncDirs(append(volumes, d.join(logDir))...)
}

// rewrite overwrites a file with its own contents. After a failed sync, the kernel may mark the pages clean without
// having written them, so that another sync succeeds and does nothing. Only the log's last file can be in that state,
// because nothing is written after a failed sync.
func (d *Dir) rewrite(path string, data []byte) error {
	return d.edit(path, func(file Writer) error {
		_, err := file.WriteAt(data, 0)
		return errors.Join(err, file.Close())
	})
}

// Truncate durably removes a torn tail from the log that Load returned. Call it before the first Append.
func (d *Dir) Truncate(c wal.LogEnd) error {
	return d.mutate("truncating the log", func() error {
		files := d.loaded
		// Go from newest to oldest. Only the file in which the log ends is kept, unless it would be empty.
		for i := len(files) - 1; i >= 0 && i >= c.Segment; i-- {
			if i > c.Segment || c.Size == 0 {
				if err := d.remove(files[i]); err != nil {
					return err
				}
				continue
			}

			if err := d.step("truncate", func() error { return d.truncate(files[i], c.Size) }); err != nil {
				return err
			}
			if err := d.stepOn("sync", d.syncFile, files[i]); err != nil {
				return err
			}
		}

		d.loaded = lists.First(files, c.Segment+1)
		return d.syncDirs(d.join(logDir))
	})
}

// remove deletes a WAL file, and also its directory if no WAL files remain there.
func (d *Dir) remove(file string) error {
	volume := filepath.Dir(file)
	if err := d.removeWith(d.disk.Remove, file); err != nil {
		return err
	}

	if files, err := d.listNumbered(volume); err != nil || len(files) > 0 {
		return errors.Join(err, d.syncDirs(volume))
	}
	return d.removeVolume(volume)
}

// Trim durably removes the WAL directories that contain only records before recordNumber, which should identify a
// durable checkpoint record.
func (d *Dir) Trim(recordNumber uint64) error {
	return d.mutateAllowingRefusal("trimming the log", func() error {
		names, err := d.listNumbered(d.join(logDir))
		if err != nil {
			return err
		}

		// Keep the volume that holds the record, and all later ones.
		firstKept, beginsVolume := slices.BinarySearch(names, volumeName(recordNumber))
		if !beginsVolume {
			firstKept = max(0, firstKept-1)
		}
		if firstKept == 0 {
			return nil
		}

		for _, name := range names[:firstKept] {
			if err := d.removeVolume(d.join(logDir, name)); err != nil {
				return err
			}
		}
		return d.stepOn("sync name", d.disk.SyncDir, d.join(logDir))
	})
}

// removeVolume removes the WAL files in a directory, and the directory unless somebody has put other files there.
func (d *Dir) removeVolume(path string) error {
	isOwn := func(name string) bool { return isNumbered(strings.TrimSuffix(name, partSuffix)) }
	if err := d.removeMatching(path, isOwn); err != nil {
		return err
	}

	if rest, err := d.listNames(path); err != nil || len(rest) > 0 || !d.exists(path) {
		return err
	}
	return d.removeWith(d.disk.Remove, path)
}

// removeMatching removes the files in a directory whose names match.
func (d *Dir) removeMatching(path string, match func(name string) bool) error {
	names, err := d.listMatching(path, match)
	for _, name := range names {
		if err := d.removeWith(d.disk.Remove, filepath.Join(path, name)); err != nil {
			return err
		}
	}
	return err
}
