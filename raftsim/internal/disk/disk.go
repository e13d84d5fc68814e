package disk

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// SectorSize is the unit in which a disk writes: a sector arrives whole or not at all,
// unless a crash tears the write.
const SectorSize = 512

// Errors of a disk.
var (
	// ErrFull reports that only a part of the data fitted.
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

// Disk holds the files of one machine. The zero Disk is empty and has no limit.
// Clone copies it cheaply, as copies share their sectors.
type Disk struct {
	// files are in the order of their names.
	files []file
	// limit is the number of bytes that fit, 0 for any number.
	limit int64
	// loseNextSync and failNextSync determine the result of the next sync that ends.
	loseNextSync, failNextSync bool
}

// file is one file. Invariant: it is present or durable, or expected is not empty.
type file struct {
	name string
	// present reports whether the process sees the file, durable whether the medium has it. A
	// file that is only durable was removed, and may reappear after a crash.
	present, durable bool
	cache, medium    image
	// dirty contains the sectors written since the last sync began, syncing those that the
	// current sync writes. A later write of a sector contains the earlier ones.
	dirty, syncing []sectorWrite
	// inSync reports whether a sync in progress includes the file, or its removal.
	inSync bool
	// synced is the size that was reported as durable, and syncingSize the size that the sync in progress will
	// report.
	synced, syncingSize int64

	// skipped contains the writes that a lost sync has skipped.
	skipped []sectorWrite
	// expected contains, in order, the correct contents of all sectors that are wrong on the
	// medium because of a lost sync or a flipped bit.
	expected []sectorWrite
	// unreadable contains the unreadable sectors of the medium, in order.
	unreadable []int
}

// sectorWrite is the new contents of one sector.
type sectorWrite struct {
	index    int
	contents string
}

// find returns the position of a name in files, and whether it is there.
func (d *Disk) find(name string) (int, bool) {
	return slices.BinarySearchFunc(d.files, name, func(f file, name string) int { return cmp.Compare(f.name, name) })
}

// visibleFile returns the file that the process sees under a name, or nil.
func (d *Disk) visibleFile(name string) *file {
	if i, ok := d.find(name); ok && d.files[i].present {
		return &d.files[i]
	}
	return nil
}

// Append writes data at the end of a file, and creates the file if it does not exist. If the
// disk is too full, it writes what fits and returns ErrFull.
func (d *Disk) Append(name string, data []byte) error { return appendTo(d, name, data) }

// AppendString is like Append, but disks to which the same string is written share its memory.
func (d *Disk) AppendString(name, data string) error { return appendTo(d, name, data) }

func appendTo[T []byte | string](d *Disk, name string, data T) (err error) {
	if free := d.Free(); int64(len(data)) > free {
		data, err = data[:free], ErrFull
	}
	f := d.visibleFile(name)
	if f == nil {
		f = d.create(name)
	}
	write(f, data)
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

func write[T []byte | string](f *file, data T) {
	for len(data) > 0 {
		index := int(f.cache.size / SectorSize)
		n := min(len(data), SectorSize-int(f.cache.size%SectorSize))
		contents := f.cache.at(index) + string(data[:n])
		f.cache.put(index, contents)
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
	f.dirty, f.syncing, f.skipped = nil, nil, nil
	f.synced, f.syncingSize = size, 0
	sectors := f.cache.sectors.Len()
	f.expected = slices.DeleteFunc(f.expected, func(w sectorWrite) bool { return w.index >= sectors-1 })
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
	*f = file{name: name, durable: true, medium: f.medium, unreadable: f.unreadable}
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

// Read returns a whole file as the process sees it. If a sector can't be read, it holds
// zeros, and the error is a *SectorError that names the first one.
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

// ReadPart returns n bytes at an offset of what Read returns, without copying the rest. It
// returns false if Read fails or the file is too short.
func (d *Disk) ReadPart(name string, offset, n int) (string, bool) {
	f := d.visibleFile(name)
	if f == nil || int64(offset+n) > f.cache.size || slices.ContainsFunc(f.unreadable, f.readsFromMedium) {
		return "", false
	}
	var part strings.Builder
	part.Grow(n + 2*SectorSize)
	for i := offset / SectorSize; i*SectorSize < offset+n; i++ {
		part.WriteString(f.cache.at(i))
	}
	return part.String()[offset%SectorSize:][:n], true
}

// readsFromMedium reports whether reading the file needs a sector from the medium.
func (f *file) readsFromMedium(index int) bool {
	return !f.isUnsynced(index) && int64(index)*SectorSize < f.cache.size
}

// ReadDurable returns a whole file as it is on the medium.
func (d *Disk) ReadDurable(name string) ([]byte, error) {
	i, ok := d.find(name)
	if !ok || !d.files[i].durable {
		return nil, fmt.Errorf("%w: %s", ErrNotExist, name)
	}
	return d.files[i].medium.bytes(), nil
}

// Tail returns the last sectors of a file as the process sees it, with at least the last n
// bytes. It returns nil if the file does not exist.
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

// isUnsynced reports whether the cache has a newer sector than the medium.
func (f *file) isUnsynced(index int) bool {
	sameSector := func(w sectorWrite) bool { return w.index == index }
	return slices.ContainsFunc(f.dirty, sameSector) || slices.ContainsFunc(f.syncing, sameSector)
}

// Size returns the number of bytes in all files, as the process sees them.
func (d *Disk) Size() (n int64) {
	for i := range d.files {
		n += d.files[i].cache.size
	}
	return n
}

// Unsynced returns how many bytes of Size were not reported as durable.
func (d *Disk) Unsynced() (n int64) {
	for i := range d.files {
		n += d.files[i].cache.size - d.files[i].synced
	}
	return n
}

// Free returns the number of free bytes.
func (d *Disk) Free() int64 {
	if d.limit == 0 {
		return 1<<63 - 1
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
		f.dirty, f.syncing = slices.Clone(from.dirty), slices.Clone(from.syncing)
		f.skipped, f.expected = slices.Clone(from.skipped), slices.Clone(from.expected)
		f.unreadable = slices.Clone(from.unreadable)
	}
	return c
}
