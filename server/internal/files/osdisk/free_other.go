//go:build !linux && !darwin && !freebsd

package osdisk

import "math"

// Free returns math.MaxInt64, because the free space is unknown on this system.
func (Disk) Free(string) int64 { return math.MaxInt64 }
