package disk

// SectorState says where the newest contents of a sector are.
type SectorState uint8

// The states of a sector.
const (
	// Durable: on the medium.
	Durable SectorState = iota
	// Dirty: only in the page cache.
	Dirty
	// Syncing: on the way to the medium.
	Syncing
	// Differs: not on the medium, although the disk has reported them as durable.
	Differs
	// Unreadable: the medium can't read the sector.
	Unreadable
)

func (s SectorState) String() string {
	return [...]string{"durable", "dirty", "syncing", "differs", "unreadable"}[s]
}

// File describes one file.
type File struct {
	Name string
	// Size is the size that the process sees, Synced the part that was reported as durable.
	Size, Synced int64
	Sectors      []SectorState
}

// Files describes all files that the process sees, ordered by name.
func (d *Disk) Files() []File {
	var list []File
	for i := range d.files {
		if f := &d.files[i]; f.present {
			list = append(list, File{f.name, f.cache.size, f.synced, f.states()})
		}
	}
	return list
}

func (f *file) states() []SectorState {
	states := make([]SectorState, f.cache.sectors.Len())
	for i := range states {
		if f.cache.at(i) != f.medium.at(i) {
			states[i] = Differs
		}
	}
	set := func(index int, s SectorState) {
		if index < len(states) {
			states[index] = s
		}
	}
	for _, w := range f.expected {
		set(w.index, Differs)
	}
	for _, index := range f.unreadable {
		set(index, Unreadable)
	}
	for _, w := range f.syncing {
		set(w.index, Syncing)
	}
	for _, w := range f.dirty {
		set(w.index, Dirty)
	}
	return states
}

// Faults describes the faults of a disk.
type Faults struct {
	// Limited reports whether there is a size limit. Free is the number of free bytes.
	Limited bool
	Free    int64
	// NextSyncFails and NextSyncLost report a pending FailNextSync or LoseNextSync.
	NextSyncFails, NextSyncLost bool
	// Unreadable counts sectors that can't be read, Differing those that don't hold what
	// the disk has reported durable.
	Unreadable, Differing int
}

// Faults returns what is wrong with the disk.
func (d *Disk) Faults() Faults {
	v := Faults{Limited: d.limit > 0, Free: d.Free(), NextSyncFails: d.failNextSync, NextSyncLost: d.loseNextSync}
	for i := range d.files {
		v.Unreadable += len(d.files[i].unreadable)
		v.Differing += len(d.files[i].expected)
	}
	return v
}
