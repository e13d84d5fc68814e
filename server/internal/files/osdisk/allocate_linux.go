package osdisk

import (
	"os"
	"syscall"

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
			return os.NewSyscallError("fdatasync "+w.Name(), err)
		}
	}
}
