package simdisk

import (
	"errors"
	"io"
	"io/fs"
	"syscall"

	"github.com/castaway-kv/castaway/server/internal/files"
)

// file is an open file, or a lock.
type file struct {
	disk *Disk
	path string
	// node is nil once the file is closed.
	node     *node
	position int64
}

func (d *Disk) open(path string, n *node) *file {
	n.numOpen++
	return &file{disk: d, path: path, node: n}
}

func (f *file) run(operation string, do func(*node) error) error {
	return f.disk.run(operation, f.path, func() error {
		if f.node == nil {
			return fs.ErrClosed
		}
		return do(f.node)
	})
}

func (f *file) Read(b []byte) (int, error) {
	n, err := f.ReadAt(b, f.position)
	f.position += int64(n)
	if n > 0 {
		return n, nil
	}
	return 0, err
}

func (f *file) ReadAt(b []byte, position int64) (count int, err error) {
	err = f.run("read", func(n *node) error {
		count = copy(b, n.data[min(position, int64(len(n.data))):])
		return nil
	})
	if err == nil && count < len(b) {
		err = io.EOF
	}
	return count, err
}

// WriteAt writes as much as fits.
func (f *file) WriteAt(b []byte, position int64) (count int, err error) {
	err = f.run("write", func(n *node) error {
		size := int64(len(n.data))
		if growth := min(position+int64(len(b))-size, f.disk.free()); growth > 0 {
			n.resize(size + growth)
		}

		count = copy(n.data[min(position, int64(len(n.data))):], b)
		n.markDirty(position, position+int64(count))
		if count < len(b) {
			return syscall.ENOSPC
		}
		return nil
	})
	return count, err
}

func (f *file) Truncate(size int64) error { return f.resize("truncate", size) }
func (f *file) Allocate(size int64)       { _ = f.resize("allocate", size) } // it is only an attempt

func (f *file) resize(operation string, size int64) error {
	return f.run(operation, func(n *node) error {
		if size-int64(len(n.data)) > f.disk.free() {
			return syscall.ENOSPC
		}
		n.resize(size)
		return nil
	})
}

func (f *file) Require(h files.Held) error { return h.Check(f.disk) }
func (*file) Flush() error                 { return nil }
func (f *file) SyncAndClose() error        { return errors.Join(f.Sync(), f.Close()) }

func (f *file) Sync() error {
	err := f.run("sync", func(n *node) error {
		n.sync()
		return nil
	})

	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if err != nil && f.node != nil {
		clear(f.node.dirty)
	}
	return err
}

func (f *file) Close() error {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if n := f.node; n != nil {
		n.numOpen--
		if n.lock == f {
			n.lock = nil
		}
	}
	f.node = nil
	return nil
}
