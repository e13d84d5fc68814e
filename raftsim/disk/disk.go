package disk

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

// SectorSize is the unit in which a disk writes: a sector arrives whole or not at all,
// unless a crash tears the write.
const SectorSize = 512

// Errors of a disk.
var (
	// ErrFull means that the disk ran out of space, so that the data was written only in part or not at all.
	ErrFull = errors.New("raftsim: no space left on the disk")
	// ErrNotExist reports that there is no file of that name.
	ErrNotExist = errors.New("raftsim: no such file")
)

// SectorError reports a sector that can't be read.
type SectorError struct {
	File   string
	Sector int
}

func (e *SectorError) Error() string {
	return fmt.Sprintf("raftsim: sector %d of %s can't be read", e.Sector, e.File)
}

// Disk simulates the files of one machine, both in the page cache and on stable storage (the medium). The zero Disk
// is empty and has unlimited capacity. Clone is cheap, because copies share their sectors.
type Disk struct {
	// files is sorted by name.
	files []file
	// limit is the disk's capacity in bytes, or 0 for unlimited.
	limit int64
	// loseNextSync makes the next sync to complete report success without persisting anything. failNextSync makes it
	// fail.
	loseNextSync, failNextSync bool
}

// file is a simulated file, with its contents in the page cache and on stable storage (the medium). It is kept while
// it exists in either place, or Disk.Repair could restore it.
type file struct {
	name string
	// present is set if the process sees the file, and durable if the file exists on stable storage. A file that is
	// durable but not present was removed, and may reappear after a crash.
	present, durable bool
	cache, medium    image
	// Both lists hold sector writes that are not durable yet. A write moves from f.dirty to f.syncing when an fsync
	// of the file begins.
	dirty, syncing []sectorWrite
	// inSync reports whether a sync in progress includes the file, or its removal.
	inSync bool
	// File sizes in bytes: f.synced was reported durable by the last fsync, and f.syncingSize will be when the fsync
	// in progress completes.
	synced, syncingSize int64

	// skipped holds the writes that a faulty fsync reported as durable without persisting them.
	skipped []sectorWrite
	// expected holds the correct contents of each sector that a lost sync or a flipped bit has left wrong on stable
	// storage, by sector index. Disk.Repair restores them.
	expected map[int]string
	// unreadable holds the sorted indexes of the sectors whose reads from stable storage fail.
	unreadable []int
}

// sectorWrite is the new contents of one sector.
type sectorWrite struct {
	index    int
	contents string
}

// find returns the index in d.files at which name is or would be inserted, and whether it was found.
func (d *Disk) find(name string) (int, bool) {
	return slices.BinarySearchFunc(d.files, name, func(f file, name string) int { return cmp.Compare(f.name, name) })
}

// visibleFile returns the named file, or nil if it does not exist or was removed, even if the removal is not durable
// yet.
func (d *Disk) visibleFile(name string) *file {
	if i, ok := d.find(name); ok && d.files[i].present {
		return &d.files[i]
	}
	return nil
}

// Append writes data at the end of a file, and creates the file if it does not exist. If the
// disk is too full, it writes what fits and returns ErrFull.
func (d *Disk) Append(name string, data []byte) error { return d.appendTo(name, data) }

// AppendString appends data to the named file like Append, but without copying it, so that several disks can share its
// memory.
func (d *Disk) AppendString(name, data string) error { return d.appendTo(name, data) }

// appendTo appends data to the named file in d's page cache, creating the file if necessary. If the disk fills up, it
// writes what fits and returns ErrFull.
func (d *Disk) appendTo[T []byte | string](name string, data T) (err error) {
	if free := d.Free(); int64(len(data)) > free {
		data = data[:free]
		err = ErrFull
	}

	f := d.visibleFile(name)
	if f == nil {
		f = d.create(name)
	}
	appendToCache(f, data)
	return err
}

// create makes an empty file. It permanently replaces a removed one with the same name, so that
// their contents never mix.
func (d *Disk) create(name string) *file {
	i, ok := d.find(name)
	if !ok {
		d.files = slices.Insert(d.files, i, file{})
	}
	d.files[i] = file{name: name, present: true}
	return &d.files[i]
}

// appendToCache appends data to f in the page cache, and marks the affected sectors dirty.
func appendToCache[T []byte | string](f *file, data T) {
	for len(data) > 0 {
		index := int(f.cache.size / SectorSize)
		n := min(len(data), SectorSize-int(f.cache.size%SectorSize))
		contents := f.cache.at(index) + string(data[:n])
		f.cache.put(index, contents)

		// Successive appends to a sector count as one write, which a crash keeps or loses together.
		if k := len(f.dirty); k > 0 && f.dirty[k-1].index == index {
			f.dirty[k-1].contents = contents
		} else {
			f.dirty = append(f.dirty, sectorWrite{index, contents})
		}
		data = data[n:]
	}
}

// Truncate keeps the first size bytes of a file, durably. The caller must have synced
// the file before.
func (d *Disk) Truncate(name string, size int64) error {
	f := d.visibleFile(name)
	if f == nil {
		return fmt.Errorf("%w: %s", ErrNotExist, name)
	}
	if size >= f.cache.size {
		return nil
	}

	f.cache.truncate(size)
	f.medium = f.cache.clone()
	f.durable, f.inSync = true, false
	f.dirty = nil
	f.syncing = nil
	f.skipped = nil
	f.synced, f.syncingSize = size, 0

	sectors := f.cache.sectors.Len()
	// Forget the damage to the removed sectors, and to the last one, which now counts as rewritten.
	maps.DeleteFunc(f.expected, func(i int, _ string) bool { return i >= sectors-1 })
	f.unreadable = slices.DeleteFunc(f.unreadable, func(i int) bool { return i >= sectors })
	return nil
}

// Remove removes a file, if there is one. Until the next sync has ended, a crash may
// bring it back.
func (d *Disk) Remove(name string) {
	i, ok := d.find(name)
	if !ok || !d.files[i].present {
		return
	}

	f := &d.files[i]
	if !f.durable {
		d.files = slices.Delete(d.files, i, i+1)
		return
	}

	// Keep the persisted contents, so that a crash can bring the file back.
	*f = file{name: name, durable: true, medium: f.medium, unreadable: f.unreadable}
}

// The most removed files, and bytes in them, that PersistOldRemovals leaves for a crash to bring back.
const maxRemovedFiles, maxRemovedBytes = 64, 1 << 20

// PersistOldRemovals makes the removal of files whose names begin with prefix durable without a sync, as a file system
// does after a while, and so frees their memory. It skips the few files whose names sort last.
func (d *Disk) PersistOldRemovals(prefix string) {
	files := 0
	bytes := int64(0)
	for i := len(d.files) - 1; i >= 0; i-- {
		if f := &d.files[i]; !f.present && !f.inSync && strings.HasPrefix(f.name, prefix) {
			files++
			bytes += f.medium.size
			f.durable = f.durable && files <= maxRemovedFiles && bytes <= maxRemovedBytes
		}
	}
	d.dropDeletedFiles()
}

// List returns the names of the files that begin with prefix, in order.
func (d *Disk) List(prefix string) []string {
	var names []string
	for i := range d.files {
		if f := &d.files[i]; f.present && strings.HasPrefix(f.name, prefix) {
			names = append(names, f.name)
		}
	}
	return names
}

// Read returns the named file's contents, including unsynced data. Unreadable sectors are returned as zeros, with a
// *SectorError that names the first one.
func (d *Disk) Read(name string) ([]byte, error) {
	f := d.visibleFile(name)
	if f == nil {
		return nil, fmt.Errorf("%w: %s", ErrNotExist, name)
	}

	data := f.cache.bytes()
	var err error
	for _, i := range f.unreadable {
		if !f.readsFromMedium(i) {
			continue
		}
		clear(data[i*SectorSize : min(len(data), (i+1)*SectorSize)])
		if err == nil {
			err = &SectorError{name, i}
		}
	}
	return data, err
}

// AppendedSince compares the files whose names begin with prefix with those of earlier, a clone of d. It returns the
// bytes that have been appended to the last of them, or false if anything else has changed or a sector is unreadable.
func (d *Disk) AppendedSince(earlier *Disk, prefix string) (appended []byte, ok bool) {
	names := d.List(prefix)
	if !slices.Equal(names, earlier.List(prefix)) {
		return nil, false
	}

	for _, name := range names {
		f := d.visibleFile(name)
		if len(appended) > 0 || len(f.unreadable) > 0 {
			return nil, false
		}
		if appended, ok = f.cache.since(&earlier.visibleFile(name).cache); !ok {
			return nil, false
		}
	}
	return appended, true
}

// ReadPart returns n bytes of the named file, starting at offset. It returns false if the file is missing or too
// short, or has an unreadable sector anywhere.
func (d *Disk) ReadPart(name string, offset, n int) (string, bool) {
	f := d.visibleFile(name)
	if f == nil || int64(offset+n) > f.cache.size || slices.ContainsFunc(f.unreadable, f.readsFromMedium) {
		return "", false
	}

	var part strings.Builder
	// Whole sectors are copied, which can add up to one at each end.
	part.Grow(n + 2*SectorSize)
	for i := offset / SectorSize; i*SectorSize < offset+n; i++ {
		part.WriteString(f.cache.at(i))
	}
	return part.String()[offset%SectorSize:][:n], true
}

// readsFromMedium reports whether a read of sector i goes to stable storage (the medium): the sector is within the
// file, and has no unsynced write.
func (f *file) readsFromMedium(i int) bool {
	return !f.isUnsynced(i) && int64(i)*SectorSize < f.cache.size
}

// ReadDurable returns the persisted contents of the named file, ignoring the page cache.
func (d *Disk) ReadDurable(name string) ([]byte, error) {
	i, ok := d.find(name)
	if !ok || !d.files[i].durable {
		return nil, fmt.Errorf("%w: %s", ErrNotExist, name)
	}
	return d.files[i].medium.bytes(), nil
}

// Tail returns about the last n bytes of the named file, starting at a sector boundary and including unsynced data.
// It returns nil if the file does not exist.
func (d *Disk) Tail(name string, n int64) []byte {
	f := d.visibleFile(name)
	if f == nil {
		return nil
	}

	var tail []byte
	sectors := f.cache.sectors.Len()
	for i := max(0, sectors-int((n+SectorSize-1)/SectorSize)); i < sectors; i++ {
		tail = append(tail, f.cache.at(i)...)
	}
	return tail
}

// isUnsynced reports whether sector i has a write that no completed sync has covered yet.
func (f *file) isUnsynced(i int) bool {
	sameSector := func(w sectorWrite) bool { return w.index == i }
	return slices.ContainsFunc(f.dirty, sameSector) || slices.ContainsFunc(f.syncing, sameSector)
}

// Size returns the total size of all files in bytes, including unsynced data.
func (d *Disk) Size() (n int64) {
	for i := range d.files {
		n += d.files[i].cache.size
	}
	return n
}

// Unsynced returns the number of bytes, across all files, that no sync has reported as durable yet.
func (d *Disk) Unsynced() (n int64) {
	for i := range d.files {
		n += d.files[i].cache.size - d.files[i].synced
	}
	return n
}

// Free returns the number of free bytes.
func (d *Disk) Free() int64 {
	if d.limit == 0 {
		return math.MaxInt64
	}
	return max(0, d.limit-d.Size())
}

// Clone returns an independent copy.
func (d *Disk) Clone() Disk {
	c := *d
	c.files = slices.Clone(d.files)
	for i := range c.files {
		f, from := &c.files[i], &d.files[i]
		f.cache, f.medium = from.cache.clone(), from.medium.clone()
		f.dirty = slices.Clone(from.dirty)
		f.syncing = slices.Clone(from.syncing)
		f.skipped = slices.Clone(from.skipped)
		f.expected = maps.Clone(from.expected)
		f.unreadable = slices.Clone(from.unreadable)
	}
	return c
}
