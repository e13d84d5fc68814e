package disk

import (
	"cmp"
	"slices"
)

// LoseNextSync makes the next sync that ends report success without writing anything. Until a later sync covers the
// same sectors, a crash may lose them.
func (d *Disk) LoseNextSync() { d.loseNextSync = true }

// FailNextSync makes the next sync that ends fail, see SyncFails.
func (d *Disk) FailNextSync() { d.failNextSync = true }

// SetLimit sets the size of the disk in bytes; 0 means unlimited.
func (d *Disk) SetLimit(bytes int64) { d.limit = bytes }

// Wipe removes all files, immediately and durably.
func (d *Disk) Wipe() { *d = Disk{limit: d.limit} }

// ReplaceFiles replaces all of d's files with copies of the files of from. d keeps its own capacity, and any pending
// LoseNextSync or FailNextSync.
func (d *Disk) ReplaceFiles(from *Disk) { d.files = from.Clone().files }

// FlipBit flips the bit at the given bit offset of the named file on stable storage, and in the page cache unless the
// sector is dirty. It returns false if no persisted data exists at that offset.
func (d *Disk) FlipBit(name string, bit int64) bool {
	i, ok := d.find(name)
	if !ok || bit < 0 || bit/8 >= d.files[i].medium.size {
		return false
	}
	f := &d.files[i]
	index := int(bit / 8 / SectorSize)
	original := f.medium.at(index)
	flipped := []byte(original)
	flipped[bit/8%SectorSize] ^= 1 << (bit % 8)
	contents := string(flipped)
	expected, ok := f.expectedAt(index)
	if !ok {
		expected = original
	}
	f.setExpected(index, expected, contents)
	f.medium.put(index, contents)
	if f.present && f.cache.at(index) == original {
		f.cache.put(index, contents)
	}
	return true
}

// MakeUnreadable makes a sector of a file unreadable until it is written again. It reports
// whether the file has that sector.
func (d *Disk) MakeUnreadable(name string, sector int) bool {
	i, ok := d.find(name)
	if !ok || sector < 0 || sector >= d.files[i].medium.sectors.Len() {
		return false
	}
	f := &d.files[i]
	if at, ok := slices.BinarySearch(f.unreadable, sector); !ok {
		f.unreadable = slices.Insert(f.unreadable, at, sector)
	}
	return true
}

// ClearFaults makes all sectors readable, removes the size limit, and cancels a pending LoseNextSync or FailNextSync.
// It does not repair corrupted data.
func (d *Disk) ClearFaults() {
	d.limit, d.loseNextSync, d.failNextSync = 0, false, false
	for i := range d.files {
		d.files[i].unreadable = nil
	}
}

// Repair undoes all damage, as if no sync had been lost, no bit had flipped and every sector were
// readable. Call it after a crash, before the process starts again.
func (d *Disk) Repair() {
	for i := range d.files {
		f := &d.files[i]
		if len(f.expected) == 0 {
			f.unreadable = nil
			continue
		}
		for _, w := range f.expected {
			f.medium.put(w.index, w.contents)
		}
		*f = file{
			name:    f.name,
			present: true,
			durable: true,
			cache:   f.medium.clone(),
			medium:  f.medium,
			synced:  f.medium.size,
		}
	}
}

// Accept makes all damage so far permanent: Repair no longer undoes it.
func (d *Disk) Accept() {
	for i := range d.files {
		d.files[i].expected = nil
	}
	d.dropDeletedFiles()
}

// loseSync completes the file's sync without persisting anything, and remembers the skipped writes for Crash and
// Repair.
func (f *file) loseSync() {
	for _, w := range f.syncing {
		f.setExpected(w.index, w.contents, f.medium.at(w.index))
	}
	f.skipped = append(f.skipped, f.syncing...)
}

// findExpected returns the position in f.expected at which damaged sector index is or would be inserted, and whether
// it was found.
func (f *file) findExpected(index int) (int, bool) {
	return slices.BinarySearchFunc(f.expected, index, func(w sectorWrite, index int) int {
		return cmp.Compare(w.index, index)
	})
}

// expectedAt returns what the damaged sector index should contain, or false if the sector is not damaged.
func (f *file) expectedAt(index int) (string, bool) {
	if i, ok := f.findExpected(index); ok {
		return f.expected[i].contents, true
	}
	return "", false
}

// setExpected records that sector index should contain want but contains actual. If the two are equal, the sector no
// longer counts as damaged.
func (f *file) setExpected(index int, want, actual string) {
	i, ok := f.findExpected(index)
	switch {
	case want == actual && ok:
		f.expected = slices.Delete(f.expected, i, i+1)
	case want == actual:
	case ok:
		f.expected[i].contents = want
	default:
		f.expected = slices.Insert(f.expected, i, sectorWrite{index, want})
	}
}
