package hostdisk

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"math"
	"slices"
	"syscall"
	"testing"

	"github.com/castaway-kv/castaway/server/internal/files"
)

// The tests in wasm/npm run this package with its real hosts.

func TestCommitIsOneBatch(t *testing.T) {
	var batches [][]kind
	d := New(func(batch []byte) []byte {
		var kinds []kind
		for len(batch) > 0 {
			kinds = append(kinds, kind(batch[0]))
			batch = batch[29+binary.LittleEndian.Uint32(batch[21:])+binary.LittleEndian.Uint32(batch[25:]):]
		}
		batches = append(batches, kinds)
		return append(binary.LittleEndian.AppendUint64(nil, math.Float64bits(float64(len(batches)))), 0)
	})

	d.Free("/data")
	log, _ := d.OpenWriter("/data/log", true)
	_ = log.Require(files.Held{Path: "/data/lock"})
	_, _ = log.WriteAt(make([]byte, 2*pieceSize), 0)
	if err := log.Sync(); err != nil {
		t.Fatal(err)
	}
	if first, second := d.Free("/data"), d.Free("/data"); first != 2 || second != 3 {
		t.Errorf("the free space comes from batches %d and %d", first, second)
	}

	want := [][]kind{{opFree}, {opOpen, opRequire, opWrite, opSync, opFree}, {opFree}}
	if !slices.EqualFunc(batches, want, slices.Equal) {
		t.Errorf("the batches are %v, want %v", batches, want)
	}
}

func TestErrors(t *testing.T) {
	for code, want := range map[string]error{
		"ENOENT": fs.ErrNotExist, "EPERM": fs.ErrPermission, "ENOSPC": syscall.ENOSPC, "EREMOTEIO": syscall.EIO,
		"locked": files.ErrLocked, "unlockable": files.ErrNoLock,
	} {
		d := New(func([]byte) []byte { return []byte(code + "\x00open\x00/file\x00reason\x01") })
		if data, err := d.ReadFile("/file", nil); !errors.Is(err, want) || len(data) > 0 {
			t.Errorf("%s becomes %v", code, err)
		}
	}
}
