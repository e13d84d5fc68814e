package osdisk

import "syscall"

// blockSize returns the unit of the block counts in s. On Linux, Bsize is only the preferred size of a transfer, which
// is 256 times as large on Docker Desktop's bind mounts.
func blockSize(s *syscall.Statfs_t) int64 {
	return int64(s.Frsize) //nolint:unconvert // the type depends on the CPU
}
