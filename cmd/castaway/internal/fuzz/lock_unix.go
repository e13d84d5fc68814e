//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package fuzz

import (
	"errors"
	"os"
	"syscall"
)

// lock locks a directory until the process ends, however it ends. It returns false if another
// process holds the lock.
func lock(path string) (bool, error) {
	dir, err := os.Open(path)
	if err != nil {
		return false, err
	}
	// Closing the directory would release the lock, so it stays open until the process ends.
	err = syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false, dir.Close()
	}
	locked = append(locked, dir)
	return true, nil // if the file system has no locks, the error is ignored
}

// locked keeps the locked directories open.
var locked []*os.File
