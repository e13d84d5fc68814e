package disk

import "slices"

// SectorState says whether the latest contents of a sector are durable, only cached, being synced, or damaged.
type SectorState uint8

// The states of a sector.
const (
	// Durable means that the sector's latest contents are persisted.
	Durable SectorState = iota
	// Dirty means that the sector's latest contents are only in the page cache.
	Dirty
	// Syncing means that an fsync of the sector is in progress.
	Syncing
	// Differs means that the persisted contents are wrong, because of a lost or failed sync or a flipped bit.
	Differs
	// Unreadable means that reading the sector from stable storage fails.
	Unreadable
)

func (s SectorState) String() string {
	return [...]string{"durable", "dirty", "syncing", "differs", "unreadable"}[s]
}

// File is a read-only view of a simulated file: its size and the state of each sector.
type File struct {
	Name string
	// Size is the file's size in bytes, including unsynced data. Synced is how many of those bytes were reported as
	// durable.
	Size, Synced int64
	Sectors      []SectorState
}

// Files returns the size and sector states of each existing file, including unsynced ones, ordered by name.
func (d *Disk) Files() []File {
	var list []File
	for i := range d.files {
		if f := &d.files[i]; f.present {
			list = append(list, File{f.name, f.cache.size, f.synced, f.sectorStates()})
		}
	}
	return list
}

// sectorStates returns, for each sector of f, whether it is durable, dirty, being synced, corrupted or unreadable.
func (f *file) sectorStates() []SectorState {
	states := make([]SectorState, f.cache.sectors.Len())
	for i := range states {
		_, isDamaged := f.expected[i]
		switch {
		case slices.Contains(f.unreadable, i):
			states[i] = Unreadable
		case isDamaged || f.cache.at(i) != f.medium.at(i):
			states[i] = Differs
		}
	}

	// A pending write takes precedence.
	for _, w := range f.syncing {
		states[w.index] = Syncing
	}
	for _, w := range f.dirty {
		states[w.index] = Dirty
	}
	return states
}

// Faults summarizes the injected faults that currently affect a disk.
type Faults struct {
	// Limited is set if an injected fault restricts the disk's capacity.
	Limited bool
	// Free is the remaining disk space in bytes.
	Free int64
	// The next fsync will return an error (NextSyncFails), or report success without persisting data (NextSyncLost).
	NextSyncFails, NextSyncLost bool
	// Unreadable counts the sectors whose reads fail. Differing counts the sectors whose persisted data is wrong.
	Unreadable, Differing int
}

// Faults returns a summary of the injected faults that currently affect d.
func (d *Disk) Faults() Faults {
	v := Faults{Limited: d.limit > 0, Free: d.Free(), NextSyncFails: d.failNextSync, NextSyncLost: d.loseNextSync}
	for i := range d.files {
		v.Unreadable += len(d.files[i].unreadable)
		v.Differing += len(d.files[i].expected)
	}
	return v
}
