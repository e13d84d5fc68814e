//go:build unix

package files

import (
	"errors"
	"os"
	"syscall"
)

// lockFile locks a file until the process ends.
func lockFile(f *os.File) error {
	err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return ErrLocked
	}
	return err
}

// syncDir makes the entries of a directory durable.
func syncDir(path string) error { return syncFile(path) }
