//go:build unix || wasm

package osdisk

import (
	"io/fs"
	"syscall"
)

func fileID(info fs.FileInfo) [2]uint64 {
	s := info.Sys().(*syscall.Stat_t)
	return [2]uint64{uint64(s.Dev), uint64(s.Ino)} //nolint:unconvert // the types depend on the system
}
