package files

import (
	"os"
	"syscall"
)

// allocate extends f with zeros to size bytes. It is only an optimization, so it may fail, for example on a full disk.
func allocate(f *os.File, size int64) { _ = syscall.Fallocate(int(f.Fd()), 0, 0, size) }

// syncData makes the content of f durable, but not its modification time.
func syncData(f *os.File) error {
	for {
		if err := syscall.Fdatasync(int(f.Fd())); err != syscall.EINTR {
			return os.NewSyscallError("fdatasync "+f.Name(), err)
		}
	}
}
