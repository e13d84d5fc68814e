package osdisk

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/castaway-kv/castaway/server/internal/files"
)

const ballastKind = files.EmptyBallast

func (Disk) Reserve(path string, bytes int64) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, files.FileMode)
	if err != nil {
		return
	}
	defer f.Close() //nolint:errcheck // nothing was written

	const keepSize = 1
	_ = syscall.Fallocate(int(f.Fd()), keepSize, 0, bytes)
}

// Allocate is only an optimization, so it may fail, for example on a full disk.
func (w writer) Allocate(size int64) { _ = syscall.Fallocate(int(w.Fd()), 0, 0, size) }

// Sync makes the content of the file durable, but not its modification time.
func (w writer) Sync() error {
	for {
		switch err := syscall.Fdatasync(int(w.Fd())); err {
		case nil:
			return nil
		case syscall.EINTR:
		default:
			return &os.PathError{Op: "sync", Path: w.Name(), Err: err}
		}
	}
}

// Require doesn't ask for the file's times unless something is wrong. The next write would have to update them, which
// slows a commit down by a tenth.
func (writer) Require(h files.Held) error {
	var s unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, h.Path, 0, unix.STATX_INO, &s)
	if err == nil && h.ID == [2]uint64{unix.Mkdev(s.Dev_major, s.Dev_minor), s.Ino} {
		return nil
	}
	return h.Check(Disk{})
}
