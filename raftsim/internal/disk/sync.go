package disk

import (
	"fmt"
	"slices"
	"strings"
)

// A LossFunc decides whether the i-th unsynced write of a sector is lost. Writes are
// numbered by file name, and within a file from the oldest to the newest.
type LossFunc func(i int) bool

// A TearFunc returns how many of the n bytes of the i-th write reach the medium.
type TearFunc func(i, n int) int

// writeFilter numbers unsynced writes and decides how much of each survives.
type writeFilter struct {
	lost LossFunc
	torn TearFunc // nil if no write is torn
	next int
}

// nextKeptBytes returns how many of the next write's n bytes reach the medium, or −1 if the write is
// lost.
func (x *writeFilter) nextKeptBytes(n int) int {
	i := x.next
	x.next++
	switch {
	case x.lost(i):
		return -1
	case x.torn == nil:
		return n
	}
	return min(max(x.torn(i, n), 0), n)
}

// BeginSync starts a sync of all files whose names begin with prefix, including removed ones.
// It panics if a sync of one of them is already in progress.
func (d *Disk) BeginSync(prefix string) {
	for i := range d.files {
		f := &d.files[i]
		if !strings.HasPrefix(f.name, prefix) {
			continue
		}
		if f.inSync {
			panic(fmt.Sprintf("disk: a sync of %s while one is in progress", f.name))
		}
		f.inSync, f.syncingSize = true, f.cache.size
		f.syncing, f.dirty = f.dirty, nil
	}
}

// EndSync ends a sync successfully. After LoseNextSync, it writes nothing.
func (d *Disk) EndSync(prefix string) {
	lost := d.loseNextSync
	d.loseNextSync = false
	d.finishSync(prefix, func(f *file) {
		f.synced = f.syncingSize
		switch {
		case lost && f.present:
			f.loseSync()
		case lost: // a crash may still undo the removal
		case f.present:
			for _, w := range f.syncing {
				f.persist(w, len(w.contents))
			}
			f.durable = true
		default:
			f.durable = false
		}
	})
}

// SyncFails reports whether the next sync must end with EndFailedSync.
func (d *Disk) SyncFails() bool { return d.failNextSync }

// EndFailedSync ends a sync with an error. The lost writes never reach the medium, not even by
// a later sync, although the cache still contains them. Therefore the process must restart from
// the contents of the medium.
func (d *Disk) EndFailedSync(prefix string, lost LossFunc) {
	d.failNextSync = false
	x := writeFilter{lost: lost}
	d.finishSync(prefix, func(f *file) {
		if !f.present {
			f.durable = x.nextKeptBytes(0) < 0
			return
		}
		f.persistSurvivors(f.syncing, &x)
	})
}

// finishSync calls end for each file of a sync, and ends the sync.
func (d *Disk) finishSync(prefix string, end func(f *file)) {
	for i := range d.files {
		if f := &d.files[i]; f.inSync && strings.HasPrefix(f.name, prefix) {
			end(f)
			f.inSync, f.syncingSize, f.syncing = false, 0, nil
		}
	}
	d.dropDeletedFiles()
}

// Crash discards the cache, as in a power failure. The function lost decides which unsynced
// writes are lost, and torn, if it is not nil, how much of the others reaches the medium.
// Removals count as writes: if one is lost, the file reappears.
func (d *Disk) Crash(lost LossFunc, torn TearFunc) {
	x := writeFilter{lost: lost, torn: torn}
	for i := range d.files {
		f := &d.files[i]
		if f.durable && !f.present {
			f.durable = x.nextKeptBytes(0) < 0
		}
		f.persistSurvivors(slices.Concat(f.skipped, f.syncing, f.dirty), &x)
		*f = file{
			name: f.name, present: f.durable, durable: f.durable, cache: f.medium.clone(), medium: f.medium,
			synced: f.medium.size, expected: f.expected, unreadable: f.unreadable,
		}
	}
	d.loseNextSync, d.failNextSync = false, false
	d.dropDeletedFiles()
}

// persistSurvivors writes the surviving parts of unsynced writes to the medium.
func (f *file) persistSurvivors(writes []sectorWrite, x *writeFilter) {
	for _, w := range writes {
		if n := x.nextKeptBytes(len(w.contents)); n >= 0 {
			f.persist(w, n)
			f.durable = true
		}
	}
}

// persist writes the first n bytes of a write to the medium.
func (f *file) persist(w sectorWrite, n int) {
	contents := overwrite(f.medium.at(w.index), w.contents[:n])
	if expected, ok := f.expectedAt(w.index); ok {
		// The write was based on the damaged contents, so that only its new bytes are correct.
		f.setExpected(w.index, overwrite(w.contents[:n], expected), contents)
	}
	f.medium.put(w.index, contents)
	sameSector := func(x sectorWrite) bool { return x.index == w.index }
	f.skipped = slices.DeleteFunc(f.skipped, sameSector)
	f.unreadable = slices.DeleteFunc(f.unreadable, func(i int) bool { return i == w.index })
}

// overwrite replaces the beginning of old with contents.
func overwrite(old, contents string) string {
	if len(old) > len(contents) {
		return contents + old[len(contents):]
	}
	return contents
}

// dropDeletedFiles removes files that neither the process nor the medium has.
func (d *Disk) dropDeletedFiles() {
	d.files = slices.DeleteFunc(d.files, func(f file) bool { return !f.present && !f.durable && len(f.expected) == 0 })
}
