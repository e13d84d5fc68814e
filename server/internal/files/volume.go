package files

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	tidwall "github.com/tidwall/wal"

	"github.com/castaway-kv/castaway/replica/wal"
)

// SegmentSize is the size in bytes at which tidwall/wal starts a new file. It is small because the library keeps the
// newest file in memory, and copies it as it grows.
const SegmentSize = 1 << 20

// volumeLog is the write side of the WAL, which is a sequence of tidwall/wal logs (volumes), each in its own
// directory.
type volumeLog struct {
	// loaded lists the paths of the WAL files that Dir.Load read at startup.
	loaded []string
	// current is the tidwall/wal log (volume) to which records are appended, or nil before the first append.
	current *tidwall.Log
	path    string
	// next is the number that the next record must have to be appended to the open tidwall/wal log.
	next uint64
	// batch is reused for every write, to avoid allocations.
	batch tidwall.Batch
	// numFiles counts the files of the open tidwall/wal log.
	numFiles int
	// numDurable counts the open log's files whose directory entries are synced. It is -1 until the entry of the log's
	// own directory is synced.
	numDurable int
	// size is the length of the newest WAL file, in bytes.
	size int
	// newestName is the name of the newest WAL file.
	newestName string
	// newest is the newest WAL file.
	newest heldFile
	// allocated is the newest WAL file at the time of the last sync, which extended it to allocatedSize, or nil.
	allocated     *os.File
	allocatedSize int
}

// volumeName returns the name of the WAL directory (volume) or file whose first record has the given number. It
// matches the file names of tidwall/wal.
func volumeName(number uint64) string { return fmt.Sprintf("%020d", number) }

// listNumbered returns the sorted names in path that are record numbers: WAL directories, or the files in one.
func listNumbered(path string) ([]string, error) { return listMatching(path, isNumbered) }

func isNumbered(name string) bool {
	number, err := strconv.ParseUint(name, 10, 64)
	return err == nil && name == volumeName(number)
}

// Load reads the log and passes it to accept, which may open snapshots. If accept returns an error, so does Load, and
// the directory stays untouched. Otherwise, Load prepares the directory for writes. Call it once, before any of them.
func (d *Dir) Load(accept func(Log) error) error {
	l, err := readLog(d.path)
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
			d.needed.Store(file, nil)
		}
		for _, name := range l.Snapshots {
			d.needed.Store(filepath.Join(d.snapshotPath(), name), nil)
		}
		d.log.loaded = l.Files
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
		if err := d.step("rewrite", func() error { return rewrite(l.Files[n-1], l.newest) }); err != nil {
			return err
		}
	}

	// Sync from the inside out: the files, then their directories (volumes), and last the log's directory.
	if err := d.step("sync", func() error {
		return inParallel(l.Files, func(_ int, file string) error { return syncFile(file) })
	}); err != nil {
		return err
	}

	volumes := []string{d.logPath()}
	for _, file := range l.Files {
		if volume := filepath.Dir(file); volume != volumes[len(volumes)-1] {
			volumes = append(volumes, volume)
		}
	}

	slices.Reverse(volumes)
	return d.syncDirs(volumes...)
}

// rewrite overwrites a file with its own contents. After a failed sync, the kernel may mark the pages clean without
// having written them, so that another sync succeeds and does nothing. Only the last file can be in that state,
// because nothing is written after a failed sync.
func rewrite(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(data, 0)
	return errors.Join(err, f.Close())
}

// syncFile makes a file durable. Windows syncs only files that are open for writing.
func syncFile(path string) error { return openAndSync(path, os.O_WRONLY) }

func openAndSync(path string, openFlags int) error {
	f, err := os.OpenFile(path, openFlags, 0)
	if err != nil {
		return err
	}
	return errors.Join(fsync(f), f.Close())
}

// fsync syncs a file. It is a variable so that tests with many syncs can stub it out.
var fsync = (*os.File).Sync

// Truncate durably removes a torn tail from the log that Load returned. Call it before the first Append.
func (d *Dir) Truncate(c wal.LogEnd) error {
	return d.mutate("truncating the log", func() error {
		files := d.log.loaded
		// Go from newest to oldest. Only the file in which the log ends is kept, unless it would be empty.
		for i := len(files) - 1; i >= 0 && i >= c.Segment; i-- {
			if i > c.Segment || c.Size == 0 {
				if err := d.remove(files[i]); err != nil {
					return err
				}
				continue
			}

			if err := d.step("truncate", func() error { return os.Truncate(files[i], c.Size) }); err != nil {
				return err
			}
			if err := d.stepOn("sync", syncFile, files[i]); err != nil {
				return err
			}
		}

		d.log.loaded = files[:min(len(files), c.Segment+1)]
		return d.stepOn("sync", syncDir, d.logPath())
	})
}

// remove deletes a WAL file, and also its directory if no WAL files remain there.
func (d *Dir) remove(file string) error {
	volume := filepath.Dir(file)
	if err := d.removeWith(os.Remove, file); err != nil {
		return err
	}

	if files, err := listNumbered(volume); err != nil || len(files) > 0 {
		return errors.Join(err, d.stepOn("sync", syncDir, volume))
	}
	return d.removeVolume(volume)
}

// Append writes records to the WAL. They are durable after the next Sync. It starts a new WAL directory (volume) after
// Open, at each checkpoint or split, and wherever record numbers are not consecutive.
func (d *Dir) Append(records []wal.Encoded) error {
	return d.mutate("appending to the log", func() error {
		if err := d.checkPresent(); err != nil {
			return err
		}

		for len(records) > 0 {
			n := d.log.countAppendable(records)
			if n == 0 {
				if err := d.startVolume(&records[0]); err != nil {
					return err
				}
				n = max(1, d.log.countAppendable(records))
			}

			if err := d.write(records[:n]); err != nil {
				return err
			}
			records = records[n:]
		}
		return nil
	})
}

// countAppendable returns how many leading records can go into the open tidwall/wal log in one batch: those before the
// next one that needs a new volume. A batch ends after SegmentSize bytes, so that its buffer is reused.
func (v *volumeLog) countAppendable(records []wal.Encoded) int {
	if v.current == nil {
		return 0
	}

	size := 0
	for i := range records {
		r := &records[i]
		isConsecutive := r.Number == v.next+uint64(i)
		// A checkpoint or a split must begin its volume, so that Trim can remove all that precedes it.
		needsNewVolume := (r.Base || r.Split) && r.Number != v.first()
		if !isConsecutive || needsNewVolume || size > SegmentSize {
			return i
		}
		size += len(r.Data)
	}
	return len(records)
}

// first returns the number of the first record in the open tidwall/wal log.
func (v *volumeLog) first() uint64 {
	number, _ := strconv.ParseUint(filepath.Base(v.path), 10, 64) // the name was made from a number
	return number
}

// write appends records to the open tidwall/wal log, in one batch.
func (d *Dir) write(records []wal.Encoded) error {
	v := &d.log
	size := 0
	for i := range records {
		v.batch.Write(records[i].Number, records[i].Data)
		if v.trackSize(&records[i]) {
			d.noteNewFile()
		}
		size += len(records[i].Data)
	}
	v.next += uint64(len(records))

	err := d.step("write", func() error { return v.current.WriteBatch(&v.batch) })
	if err != nil {
		v.newestName = "" // the sizes of the files are unknown, so they must not be truncated
	}
	if size > 3*SegmentSize {
		// Both the batch and the library's cache would keep a copy of a large record.
		v.batch = tidwall.Batch{}
		_ = v.current.ClearCache() // fails only if the write has failed too
	}
	// On FAT file systems, a file only gets its lasting identity with its first bytes.
	if err == nil && v.newest.info == nil && v.size > 0 {
		v.newest, err = hold(v.newest.path)
	}
	return err
}

// noteNewFile makes checkPresent look for the newest WAL file.
func (d *Dir) noteNewFile() {
	d.log.newest = heldFile{path: filepath.Join(d.log.path, d.log.newestName)}
	d.needed.Store(d.log.newest.path, nil)
}

// trackSize adds an appended record to the size of the current WAL file. It mirrors when tidwall/wal starts a new
// file, so that Sync knows when to sync the directory, and reports whether it does after this record.
func (v *volumeLog) trackSize(r *wal.Encoded) (startsFile bool) {
	var prefix [binary.MaxVarintLen64]byte
	v.size += binary.PutUvarint(prefix[:], uint64(len(r.Data))) + len(r.Data)
	if v.size >= SegmentSize {
		v.numFiles++
		v.size = 0
		v.newestName = volumeName(r.Number + 1)
	}
	return v.size == 0
}

// startVolume closes the current tidwall/wal log (volume), and creates one that will begin with the record first. It
// replaces an existing volume of that name, which can't contain any records.
func (d *Dir) startVolume(first *wal.Encoded) error {
	v := &d.log
	number := first.Number
	if err := d.sync(); err != nil { // closing would not sync the names of new files, which the marker relies on
		return err
	}
	if err := d.step("close", v.close); err != nil {
		return err
	}
	if err := d.advanceMarker(Marker{Record: number - 1, RecordCRC: first.PreviousCRC, Volume: number}); err != nil {
		return err
	}

	v.path = filepath.Join(d.logPath(), volumeName(number))
	if err := d.removeVolume(v.path); err != nil {
		return err
	}
	for _, s := range []struct {
		name string
		do   func() error
	}{
		{"make", func() error { return makeDirs(v.path) }},
		// tidwall/wal starts a new log at index 1, unless it finds a file that is named after another first index.
		{"create", func() error { return os.WriteFile(filepath.Join(v.path, volumeName(number)), nil, fileMode) }},
	} {
		if err := d.step(s.name, s.do); err != nil {
			return err
		}
	}

	log, err := tidwall.Open(v.path, &tidwall.Options{
		NoSync: true, AllowEmpty: true, SegmentSize: SegmentSize, SegmentCacheSize: 1, NoCopy: true,
		DirPerms: dirMode, FilePerms: fileMode,
	})
	if err != nil {
		return err
	}

	v.current = log
	v.next = number
	v.numFiles = 1
	// -1 tells Sync that the new directory's own entry is not durable yet.
	v.numDurable = -1
	v.size = 0
	v.newestName = volumeName(number)
	d.noteNewFile()
	return nil
}

// close syncs and closes the open tidwall/wal log, if there is one.
func (v *volumeLog) close() error {
	if v.current == nil {
		return nil
	}

	log := v.current
	v.current = nil
	return errors.Join(v.releaseAllocated(), log.Close())
}

// allocateNewest makes the newest WAL file the allocated one.
func (v *volumeLog) allocateNewest() (err error) {
	if err := v.releaseAllocated(); err != nil {
		return err
	}

	if v.allocated, err = os.OpenFile(v.newest.path, os.O_WRONLY, 0); err == nil {
		v.allocatedSize = 0
		v.allocateAhead()
	}
	return err
}

// allocateAhead keeps the allocated file longer than its records. A sync then has to write only the new records, and
// rarely the file system's journal.
func (v *volumeLog) allocateAhead() {
	if v.size >= v.allocatedSize {
		v.allocatedSize = (v.size/allocationStep + 1) * allocationStep
		allocate(v.allocated, int64(v.allocatedSize))
	}
}

// releaseAllocated closes the allocated file, and removes the zeros after its records unless it is full.
func (v *volumeLog) releaseAllocated() (err error) {
	f := v.allocated
	if f == nil {
		return nil
	}

	v.allocated = nil
	if filepath.Base(f.Name()) == v.newestName {
		err = f.Truncate(int64(v.size))
	}
	return errors.Join(err, f.Close())
}

// Sync makes all appended records durable.
func (d *Dir) Sync() error { return d.mutate("syncing the log", d.sync) }

func (d *Dir) sync() error {
	v := &d.log
	if v.current == nil {
		return nil
	}
	// If no file was created since the last sync, no directory needs one.
	if v.numFiles == v.numDurable {
		v.allocateAhead()
		return d.step("sync", func() error { return syncData(v.allocated) })
	}

	if err := d.step("allocate", v.allocateNewest); err != nil {
		return err
	}
	if err := d.step("sync", v.current.Sync); err != nil {
		return err
	}
	// tidwall/wal does not sync the directory after it creates a file.
	if err := d.stepOn("sync", syncDir, v.path); err != nil {
		return err
	}
	// A negative count means that the volume's directory is new too.
	if v.numDurable < 0 {
		if err := d.stepOn("sync", syncDir, d.logPath()); err != nil {
			return err
		}
	}
	v.numDurable = v.numFiles
	return nil
}

// Trim durably removes the WAL directories that contain only records before recordNumber, which should identify a
// durable checkpoint record.
func (d *Dir) Trim(recordNumber uint64) error {
	return d.cleanUp("trimming the log", func() error {
		names, err := listNumbered(d.logPath())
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
			if err := d.removeVolume(filepath.Join(d.logPath(), name)); err != nil {
				return err
			}
		}
		return d.stepOn("sync name", syncDir, d.logPath())
	})
}

// removeVolume removes the WAL files in a directory, and the directory unless somebody has put other files there.
func (d *Dir) removeVolume(path string) error {
	isOwn := func(name string) bool { return isNumbered(strings.TrimSuffix(name, partSuffix)) }
	if err := d.removeMatching(path, isOwn); err != nil {
		return err
	}

	if rest, err := listNames(path); err != nil || len(rest) > 0 || !exists(path) {
		return err
	}
	return d.removeWith(os.Remove, path)
}

// removeMatching removes the files in a directory whose names match.
func (d *Dir) removeMatching(path string, match func(name string) bool) error {
	names, err := listMatching(path, match)
	for _, name := range names {
		if err := d.removeWith(os.Remove, filepath.Join(path, name)); err != nil {
			return err
		}
		if runtime.GOARCH == "wasm" { // a removal blocks the only thread, so requests get a turn after each file
			time.Sleep(time.Millisecond)
		}
	}
	return err
}
