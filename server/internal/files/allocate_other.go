//go:build !linux && !js

package files

import "os"

const allocationStep = SegmentSize

// allocate does nothing, because it only helps together with fdatasync.
func allocate(*os.File, int64) {}

// reserve does nothing, because only Linux reserves space without writing it.
func reserve(string, int64) {}

// syncData makes f durable.
func syncData(f *os.File) error { return f.Sync() }
