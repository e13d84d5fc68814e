package osdisk

import (
	"syscall"
	"testing"
)

func TestBlockSizeOfVirtiofs(t *testing.T) {
	if got := blockSize(&syscall.Statfs_t{Bsize: 1 << 20, Frsize: 4096}); got != 4096 {
		t.Errorf("a block has %d bytes", got)
	}
}
