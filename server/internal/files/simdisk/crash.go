package simdisk

import (
	"bytes"
	"io/fs"
	"maps"
	"slices"
)

// sectorSize is the smallest unit that the disk writes atomically.
const sectorSize = 512

// node is a file or a directory.
type node struct {
	id   uint64
	mode fs.FileMode

	entries, durableEntries map[string]*node

	data, durable []byte
	// dirty holds the numbers of the sectors that the next sync writes.
	dirty map[int64]bool
	// reserved is the space that the file takes even if it is shorter.
	reserved int64
	numOpen  int
	lock     *file
}

// binding says which node, or nil, has a name in a directory.
type binding struct {
	dir  *node
	name string
	node *node
}

// change is an atomic change of names. Only a rename has two bindings.
type change []binding

func (d *Disk) newNode(mode fs.FileMode) *node {
	d.lastID++
	return &node{
		id: d.lastID, mode: mode,
		entries: map[string]*node{}, durableEntries: map[string]*node{}, dirty: map[int64]bool{},
	}
}

func (n *node) usedBytes() int64 {
	used := max(int64(len(n.data)), n.reserved)
	for _, entry := range n.entries {
		used += entry.usedBytes()
	}
	return used
}

func (n *node) resize(size int64) {
	n.markDirty(size, int64(len(n.data)))
	n.data = resized(n.data, size)
	n.reserved = 0
}

// resized cuts data to size, or extends it with zeros.
func resized(data []byte, size int64) []byte {
	if missing := size - int64(len(data)); missing > 0 {
		return append(data, make([]byte, missing)...)
	}
	return data[:size]
}

func (n *node) markDirty(from, to int64) {
	for i := from / sectorSize; from < to && i*sectorSize < to; i++ {
		n.dirty[i] = true
	}
}

// sector returns the part of data that is in sector i.
func sector(data []byte, i int64) []byte {
	size := int64(len(data))
	return data[min(size, i*sectorSize):min(size, (i+1)*sectorSize)]
}

func (n *node) sync() {
	n.durable = resized(n.durable, int64(len(n.data)))
	for i := range n.dirty {
		copy(sector(n.durable, i), sector(n.data, i))
	}
	clear(n.dirty)
}

func (b binding) applyTo(entries map[string]*node) {
	if b.node == nil {
		delete(entries, b.name)
	} else {
		entries[b.name] = b.node
	}
}

func (d *Disk) changeNames(bindings ...binding) {
	for _, b := range bindings {
		b.applyTo(b.dir.entries)
	}
	d.unsynced = append(d.unsynced, bindings)
}

// syncNames makes the changes durable that involve a directory.
func (d *Disk) syncNames(dir *node) {
	var left []change
	for _, c := range d.unsynced {
		if !slices.ContainsFunc(c, func(b binding) bool { return b.dir == dir }) {
			left = append(left, c)
			continue
		}

		for _, b := range c {
			b.applyTo(b.dir.durableEntries)
			// An earlier change in the other directory of a rename must not undo it.
			for i := range left {
				hasSameName := func(old binding) bool { return old.dir == b.dir && old.name == b.name }
				left[i] = slices.DeleteFunc(left[i], hasSameName)
			}
		}
	}
	d.unsynced = left
}

// Crash returns a new disk with what would survive a power failure: all that was synced, and those other sectors,
// sizes, and changes of names that choose picks. choose returns a number from 0, which loses the most, to n-1, which
// loses nothing. The new disk has the same Capacity and Host, and no Hook. d is not changed.
func (d *Disk) Crash(choose func(n int) int) *Disk {
	d.mu.Lock()
	defer d.mu.Unlock()

	kept := map[*node][]binding{}
	for _, c := range d.unsynced {
		if choose(2) == 1 {
			for _, b := range c {
				kept[b.dir] = append(kept[b.dir], b)
			}
		}
	}

	after := &Disk{Capacity: d.Capacity, Host: d.Host, slept: d.slept}
	var survive func(*node) *node
	survive = func(old *node) *node {
		n := after.newNode(old.mode)
		n.data, n.reserved = old.survivingData(choose), old.reserved
		n.durable = slices.Clone(n.data)

		maps.Copy(n.entries, old.durableEntries)
		for _, b := range kept[old] {
			b.applyTo(n.entries)
		}
		for _, name := range slices.Sorted(maps.Keys(n.entries)) {
			n.entries[name] = survive(n.entries[name])
		}
		maps.Copy(n.durableEntries, n.entries)
		return n
	}
	after.root = survive(d.root)
	return after
}

func (n *node) survivingData(choose func(n int) int) []byte {
	size := len(n.durable)
	if growth := len(n.data) - size; growth > 0 {
		size += choose(growth + 1)
	} else if growth < 0 && choose(2) == 1 {
		size = len(n.data)
	}

	data := resized(slices.Clone(n.durable), int64(size))
	for i := range int64(size+sectorSize-1) / sectorSize {
		old, written := sector(data, i), sector(n.data, i)
		common := min(len(old), len(written))
		if !bytes.Equal(old[:common], written[:common]) && choose(2) == 1 {
			copy(old, written)
		}
	}
	return data
}
