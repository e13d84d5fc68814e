package files

import (
	"encoding/binary"
	"errors"
	"path/filepath"

	"github.com/castaway-kv/castaway/replica/wal"
)

// volumeLog is the write side of the WAL, which is a sequence of volumes, each in its own directory.
type volumeLog struct {
	// path is the open volume, which begins with the record first. next is the number of its next record.
	path        string
	first, next uint64
	// library appends to the volume if the disk is a LogLibrary. Otherwise the records are encoded in buffer.
	library Volume
	buffer  []byte
	// hasNewName is set until the name of the newest file is synced, and isNew until that of the volume is.
	hasNewName, isNew bool

	// file is the newest WAL file, or nil before the first append. Its records take size bytes, and zeros may follow
	// them up to allocatedSize.
	file                Writer
	filePath            string
	size, allocatedSize int64
	held                Held

	// pendingFile and pendingOffset say where the records since the last Sync or Flush begin, if there are any.
	pendingFile   string
	pendingOffset int64
}

// Append writes records to the WAL. They are durable after the next Sync. It starts a new WAL directory (volume) after
// Load, at each checkpoint or split, and wherever record numbers are not consecutive.
func (d *Dir) Append(records []wal.Encoded) error {
	return d.commit("appending to the log", func() error {
		if err := d.checkPresent(); err != nil {
			return err
		}

		for len(records) > 0 {
			if !d.log.continuesWith(&records[0], 0) {
				if err := d.startVolume(&records[0]); err != nil {
					return err
				}
			}

			n, size := d.log.measureBatch(records)
			if err := d.step("write", func() error { return d.write(records[:n], size) }); err != nil {
				return err
			}
			records = records[n:]
		}
		return nil
	})
}

// continuesWith reports whether r can go into the open volume after n other records.
func (v *volumeLog) continuesWith(r *wal.Encoded, n int) bool {
	// A checkpoint or a split must begin its volume, so that Trim can remove all that precedes it.
	needsNewVolume := (r.Base || r.Split) && r.Number != v.first
	return v.file != nil && r.Number == v.next+uint64(n) && !needsNewVolume
}

// measureBatch returns how many leading records go into the newest file, and their size in it.
func (v *volumeLog) measureBatch(records []wal.Encoded) (n int, size int64) {
	var prefix [binary.MaxVarintLen64]byte
	for n < len(records) && v.size+size < SegmentSize && v.continuesWith(&records[n], n) {
		size += int64(binary.PutUvarint(prefix[:], uint64(len(records[n].Data))) + len(records[n].Data))
		n++
	}
	return n, size
}

// appendRecord appends a record in the format of tidwall/wal.
func appendRecord(b []byte, r *wal.Encoded) []byte {
	return append(binary.AppendUvarint(b, uint64(len(r.Data))), r.Data...)
}

// write appends a batch of the given size to the newest file, and begins the next file if that one is full.
func (d *Dir) write(records []wal.Encoded, size int64) (err error) {
	v := &d.log
	if v.pendingFile == "" {
		v.pendingFile, v.pendingOffset = v.filePath, v.size
	}
	if err := v.writeRecords(records); err != nil {
		return err
	}
	wasEmpty := v.size == 0
	v.size += size
	v.next += uint64(len(records))

	switch {
	case v.size >= SegmentSize:
		return d.nextFile()
	// On FAT file systems, a file only gets its lasting identity with its first bytes.
	case wasEmpty && !d.traits.KeepsOpenFiles:
		if err = v.file.Flush(); err == nil {
			v.held, err = d.hold(v.filePath)
		}
	}
	return err
}

// nextFile makes the full file durable, and starts the next one.
func (d *Dir) nextFile() (err error) {
	v := &d.log
	if v.library != nil { // it has synced the file
		err = v.file.Close()
	} else {
		err = v.file.SyncAndClose()
	}
	v.file = nil

	// If a crash took this file but left records in the next one, they would look like damage.
	if err == nil && v.hasNewName {
		err = d.disk.SyncDir(v.path)
	}
	if err != nil {
		return err
	}
	return d.startFile()
}

func (v *volumeLog) writeRecords(records []wal.Encoded) error {
	if v.library != nil {
		return v.library.Append(records)
	}

	b := v.buffer[:0]
	for i := range records {
		b = appendRecord(b, &records[i])
	}
	if cap(b) <= SegmentSize {
		v.buffer = b
	}
	_, err := v.file.WriteAt(b, v.size)
	return err
}

// startFile creates the file that begins with the next record.
func (d *Dir) startFile() (err error) {
	v := &d.log
	v.filePath = filepath.Join(v.path, volumeName(v.next))
	v.size, v.allocatedSize = 0, 0
	v.hasNewName = true
	if v.file, err = d.disk.OpenWriter(v.filePath, true); err != nil {
		return err
	}

	if !d.traits.KeepsOpenFiles {
		v.held = Held{Path: v.filePath}
	}
	d.setNeeded(v.filePath, true)
	return v.file.Flush()
}

// startVolume closes the open volume, and creates one that will begin with the record first. It replaces an existing
// volume of that name, which can't contain any records.
func (d *Dir) startVolume(first *wal.Encoded) (err error) {
	v := &d.log
	number := first.Number
	if err := d.sync(); err != nil { // closing would not sync the names of new files, which the marker relies on
		return err
	}
	if err := d.step("close", func() error { return v.close(true) }); err != nil {
		return err
	}
	if err := d.advanceMarker(Marker{Record: number - 1, RecordCRC: first.PreviousCRC, Volume: number}); err != nil {
		return err
	}

	v.path = d.join(logDir, volumeName(number))
	v.first, v.next = number, number
	v.isNew = true
	if err := d.removeVolume(v.path); err != nil {
		return err
	}
	if err := d.stepOn("make", d.makeDirs, v.path); err != nil {
		return err
	}
	if err := d.step("create", d.startFile); err != nil {
		return err
	}

	if library, ok := d.disk.(LogLibrary); ok {
		v.library, err = library.OpenVolume(v.path)
	}
	return err
}

// close syncs and closes the open volume, if there is one. It removes the zeros after the records if isIntact is set,
// because a failure leaves it unknown where they end.
func (v *volumeLog) close(isIntact bool) (err error) {
	file, library := v.file, v.library
	v.file, v.library = nil, nil

	if file != nil {
		if isIntact && v.size < v.allocatedSize {
			err = file.Truncate(v.size)
		}
		if library == nil {
			return errors.Join(err, file.SyncAndClose())
		}
		err = errors.Join(err, file.Close())
	}
	if library != nil {
		err = errors.Join(err, library.Close())
	}
	return err
}

// Flush waits until the appended records would survive the end of the process, but doesn't sync them.
func (d *Dir) Flush() error {
	return d.commit("appending to the log", func() error {
		if d.log.file == nil {
			return nil
		}
		err := d.log.file.Flush()
		if err == nil {
			d.log.pendingFile = ""
		}
		return err
	})
}

// Sync makes all appended records durable.
func (d *Dir) Sync() error { return d.commit("syncing the log", d.sync) }

func (d *Dir) sync() error {
	v := &d.log
	if v.file != nil {
		v.allocateAhead()
		if err := d.step("sync", v.file.Sync); err != nil {
			return err
		}
	}

	// After CutBack, there can be new names without an open file.
	if v.hasNewName {
		if err := d.syncDirs(v.path); err != nil {
			return err
		}
	}
	if v.isNew {
		if err := d.syncDirs(d.join(logDir)); err != nil {
			return err
		}
	}
	v.hasNewName, v.isNew, v.pendingFile = false, false, ""
	return nil
}

// allocateAhead keeps the newest file longer than its records. A sync then has to write only the new records, and
// rarely the file system's journal.
func (v *volumeLog) allocateAhead() {
	// Pages and scripts rarely close their store, so the next start has to read and remove the zeros.
	step := int64(64 << 10)
	if v.library != nil {
		step = SegmentSize
	}

	if v.size >= v.allocatedSize {
		v.allocatedSize = (v.size/step + 1) * step
		v.file.Allocate(v.allocatedSize)
	}
}
