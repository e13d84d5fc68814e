package files

import (
	"os"
	"path/filepath"
	"syscall"
)

const allocationStep = SegmentSize

// allocate extends f with zeros to size bytes. It is only an optimization, so it may fail, for example on a full disk.
func allocate(f *os.File, size int64) { _ = syscall.Fallocate(int(f.Fd()), 0, 0, size) }

// reserve sets aside the given number of bytes in dir, if it can.
func reserve(dir string, bytes int64) {
	path := filepath.Join(dir, emptyBallast)
	if exists(path) && !isEmptyFile(path) { // it's the user's
		path = filepath.Join(dir, writtenBallast)
	}

	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, fileMode)
	if err != nil {
		return
	}
	defer f.Close() //nolint:errcheck // nothing was written

	const keepSize = 1
	_ = syscall.Fallocate(int(f.Fd()), keepSize, 0, bytes)
}

// syncData makes the content of f durable, but not its modification time.
func syncData(f *os.File) error {
	for {
		if err := syscall.Fdatasync(int(f.Fd())); err != syscall.EINTR {
			return os.NewSyscallError("fdatasync "+f.Name(), err)
		}
	}
}
