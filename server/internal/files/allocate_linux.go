package files

import (
	"os"
	"path/filepath"
	"syscall"
)

const allocationStep = SegmentSize

// allocate extends f with zeros to size bytes. It is only an optimization, so it may fail, for example on a full disk.
func allocate(f *os.File, size int64) { _ = syscall.Fallocate(int(f.Fd()), 0, 0, size) }

// growBallast reserves the ballast from the free space beyond keepFree bytes. It may fail: then
// the next start only depends on the disk having room.
func (d *Dir) growBallast(keepFree int64) {
	if !d.hasBallast {
		return
	}

	f, err := os.OpenFile(filepath.Join(d.path, ballastFile), os.O_CREATE|os.O_WRONLY, fileMode)
	if err != nil {
		return
	}
	defer f.Close() //nolint:errcheck // nothing was written

	// The file stays empty, so that a copy of the directory does not contain the zeros.
	const keepSize, maxBallastBytes = 1, 8 << 20
	_ = syscall.Fallocate(int(f.Fd()), keepSize, 0, min(d.Free()-keepFree, maxBallastBytes))
}

// syncData makes the content of f durable, but not its modification time.
func syncData(f *os.File) error {
	for {
		if err := syscall.Fdatasync(int(f.Fd())); err != syscall.EINTR {
			return os.NewSyscallError("fdatasync "+f.Name(), err)
		}
	}
}
