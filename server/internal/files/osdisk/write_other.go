//go:build !linux

package osdisk

import "github.com/castaway-kv/castaway/server/internal/files"

// Only Linux reserves space without writing it.
const ballastKind = files.NoBallast

func (Disk) Reserve(string, int64) {}

// Allocate does nothing, because it only helps together with fdatasync.
func (writer) Allocate(int64) {}

func (writer) Require(h files.Held) error { return h.Check(Disk{}) }
