//go:build darwin || freebsd

package osdisk

import "syscall"

// blockSize returns the unit of the block counts in s.
func blockSize(s *syscall.Statfs_t) int64 { return int64(s.Bsize) }
