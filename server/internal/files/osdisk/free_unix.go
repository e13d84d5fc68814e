//go:build linux || darwin || freebsd

package osdisk

import (
	"math"
	"syscall"
)

// Free returns how many bytes can still be written to the directory, or math.MaxInt64 if that is unknown.
func (Disk) Free(path string) int64 {
	var s syscall.Statfs_t
	if err := syscall.Statfs(path, &s); err != nil || s.Blocks == 0 {
		return math.MaxInt64
	}
	return int64(s.Bavail) * blockSize(&s)
}
