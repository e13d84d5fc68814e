// Package simdisk is a deterministic disk in memory, for tests. It can fill up, fail at any operation, and lose power.
package simdisk

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/castaway-kv/castaway/server/internal/files"
)

// Disk implements files.OfflineDisk, which documents its methods. It has no symbolic links. Its fields may be changed
// between operations.
type Disk struct {
	// Capacity limits the bytes in all files, unless it is zero.
	Capacity int64
	// Host says which host to imitate.
	Host files.Traits
	// Hook, if not nil, is called before each operation except Close, with a text such as "sync
	// /data/synced.json.part".
	// It may suspend the caller. If it returns an error, the operation fails with it and changes nothing. As on Linux,
	// the writes for which a sync has failed stay readable, but no later sync makes them durable.
	Hook func(operation string) error

	mu   sync.Mutex
	root *node
	// unsynced holds the changes of names that are not durable, oldest first.
	unsynced []change
	lastID   uint64
	slept    time.Duration
}

var _ files.OfflineDisk = (*Disk)(nil)

// New returns an empty disk that behaves like Linux.
func New() *Disk {
	d := &Disk{Host: files.Traits{Ballast: files.EmptyBallast}}
	d.root = d.newNode(fs.ModeDir | files.DirMode)
	return d
}

// run calls the hook and then do, and adds the operation to their error.
func (d *Disk) run(operation, path string, do func() error) (err error) {
	if d.Hook != nil {
		err = d.Hook(operation + " " + path)
	}
	if err == nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		err = do()
	}
	if err != nil {
		return &fs.PathError{Op: operation, Path: path, Err: err}
	}
	return nil
}

// runAt is like run, and looks up path for do.
func (d *Disk) runAt(operation, path string, do func(binding) error) error {
	return d.run(operation, path, func() error {
		b, err := d.lookUp(path)
		if err != nil {
			return err
		}
		return do(b)
	})
}

// runOn is like runAt, for a path that must exist.
func (d *Disk) runOn(operation, path string, do func(binding) error) error {
	return d.runAt(operation, path, func(b binding) error {
		if b.node == nil {
			return syscall.ENOENT
		}
		return do(b)
	})
}

// lookUp finds the last name of a path, whose node is nil if only its directory exists. All paths start at the root.
func (d *Disk) lookUp(path string) (binding, error) {
	b := binding{node: d.root}
	for name := range strings.SplitSeq(filepath.ToSlash(path), "/") {
		switch {
		case name == "" || name == ".":
		case b.node == nil:
			return b, syscall.ENOENT
		case !b.node.mode.IsDir():
			return b, syscall.ENOTDIR
		default:
			b = binding{b.node, name, b.node.entries[name]}
		}
	}
	return b, nil
}

// create returns the node of b, after giving it a new one if it has none.
func (d *Disk) create(b binding, mode fs.FileMode) *node {
	if b.node == nil {
		b.node = d.newNode(mode)
		d.changeNames(b)
	}
	return b.node
}

func (d *Disk) Traits() files.Traits { return d.Host }

func (d *Disk) Lock(path string) (io.Closer, error) {
	return d.lock(path, func(*node) error { return nil })
}

func (d *Disk) LockOnly(path string, isNew bool) (io.Closer, error) {
	return d.lock(path, func(n *node) error {
		switch {
		case isNew && n != nil:
			return syscall.EEXIST
		case !isNew && n == nil:
			return syscall.ENOENT
		}
		return nil
	})
}

func (d *Disk) lock(path string, check func(*node) error) (lock io.Closer, err error) {
	err = d.runAt("lock", path, func(b binding) error {
		if err := check(b.node); err != nil {
			return err
		}
		n := d.create(b, files.FileMode)
		if n.lock != nil {
			return files.ErrLocked
		}
		n.lock = d.open(path, n)
		lock = n.lock
		return nil
	})
	return lock, err
}

func (d *Disk) Lstat(path string) (files.Info, error) { return d.Stat(path) }

func (d *Disk) Stat(path string) (info files.Info, err error) {
	err = d.runOn("stat", path, func(b binding) error {
		info = files.Info{Size: int64(len(b.node.data)), Mode: b.node.mode, ID: [2]uint64{1, b.node.id}}
		return nil
	})
	return info, err
}

func (d *Disk) List(path string) (names []string, err error) {
	err = d.runOn("list", path, func(b binding) error {
		if !b.node.mode.IsDir() {
			return syscall.ENOTDIR
		}
		names = slices.Sorted(maps.Keys(b.node.entries))
		return nil
	})
	return names, err
}

func (d *Disk) ReadFile(path string, buffer []byte) (data []byte, err error) {
	data = buffer[:0]
	err = d.runOn("read", path, func(b binding) error {
		if b.node.mode.IsDir() {
			return syscall.EISDIR
		}
		data = append(data, b.node.data...)
		return nil
	})
	return data, err
}

func (d *Disk) Open(path string) (f files.File, err error) {
	err = d.runOn("open", path, func(b binding) error {
		f = d.open(path, b.node)
		return nil
	})
	return f, err
}

func (d *Disk) OpenWriter(path string, isNew bool) (w files.Writer, err error) {
	operation, run := "open", d.runOn
	if isNew {
		operation, run = "create", d.runAt
	}

	err = run(operation, path, func(b binding) error {
		n := d.create(b, files.FileMode)
		if n.mode.IsDir() {
			return syscall.EISDIR
		}
		if isNew {
			n.resize(0)
		}
		w = d.open(path, n)
		return nil
	})
	return w, err
}

func (d *Disk) Mkdir(path string, mode fs.FileMode) error {
	return d.runAt("mkdir", path, func(b binding) error {
		if b.node != nil {
			return syscall.EEXIST
		}
		d.create(b, fs.ModeDir|mode)
		return nil
	})
}

func (d *Disk) Rename(from, to string) error {
	return d.runOn("rename", from, func(source binding) error {
		target, err := d.lookUp(to)
		switch {
		case err != nil:
			return err
		case d.isBusy(source.node) || d.isBusy(target.node):
			return syscall.EBUSY
		case target.node != nil && len(target.node.entries) > 0:
			return syscall.ENOTEMPTY
		}

		source.node, target.node = nil, source.node
		d.changeNames(source, target)
		return nil
	})
}

func (d *Disk) Remove(path string) error {
	return d.runOn("remove", path, func(b binding) error {
		switch {
		case d.isBusy(b.node):
			return syscall.EBUSY
		case len(b.node.entries) > 0:
			return syscall.ENOTEMPTY
		}
		d.changeNames(binding{b.dir, b.name, nil})
		return nil
	})
}

func (d *Disk) isBusy(n *node) bool { return d.Host.KeepsOpenFiles && n != nil && n.numOpen > 0 }

func (d *Disk) Chmod(path string, mode fs.FileMode) error {
	return d.runOn("chmod", path, func(b binding) error {
		b.node.mode = b.node.mode.Type() | mode
		return nil
	})
}

func (d *Disk) SyncDir(path string) error {
	return d.runOn("syncdir", path, func(b binding) error {
		d.syncNames(b.node)
		return nil
	})
}

func (d *Disk) Free(path string) int64 {
	free := int64(math.MaxInt64)
	_ = d.run("free", path, func() error { // after an error, the space is unknown
		free = d.free()
		return nil
	})
	return free
}

func (d *Disk) free() int64 {
	if d.Capacity == 0 {
		return math.MaxInt64
	}
	return max(0, d.Capacity-d.root.usedBytes())
}

// Used returns how much of the capacity is taken.
func (d *Disk) Used() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.root.usedBytes()
}

func (d *Disk) Reserve(path string, bytes int64) {
	_ = d.runAt("reserve", path, func(b binding) error { // it is only an attempt
		n := d.create(b, files.FileMode)
		switch {
		case bytes-n.usedBytes() > d.free():
		case d.Host.Ballast == files.WrittenBallast:
			n.resize(bytes)
		default:
			n.reserved = max(n.reserved, bytes)
		}
		return nil
	})
}

func (*Disk) Each(n int, do func(i int) error) error {
	for i := range n {
		if err := do(i); err != nil {
			return err
		}
	}
	return nil
}

// Now only advances in Sleep.
func (d *Disk) Now() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Unix(0, 0).Add(d.slept)
}

func (d *Disk) Sleep(duration time.Duration) {
	_ = d.run("sleep", duration.String(), func() error { // the hook can only cut it short
		d.slept += duration
		return nil
	})
}

func (*Disk) Symlink(string, string) error { return errors.ErrUnsupported }
func (*Disk) CheckOwner(string) error      { return nil }
func (*Disk) IsMountPoint(string) bool     { return false }
