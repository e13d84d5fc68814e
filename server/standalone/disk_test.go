package standalone

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/simdisk"
)

var (
	errPower = errors.New("the power is cut")
	errDisk  = errors.New("input/output error")
)

// logFiles matches the files of the log, except for a checkpoint that is still being written.
const logFiles = "log/*/*[0-9]"

// faultyDisk injects I/O errors and power losses. It outlives the nodes that use it.
type faultyDisk struct {
	dir    string
	disk   *simdisk.Disk
	random *rand.Rand
	// off is set while there is no power.
	off atomic.Bool
	// stepsLeft counts the writes, syncs, and renames that still succeed.
	stepsLeft atomic.Int64
	// entries holds every entry of the log, including those that a snapshot has replaced.
	entries []raft.Entry
}

func newDisk(t *testing.T) *faultyDisk {
	t.Helper()
	seed := rand.Uint64()
	t.Logf("seed %d; what happens also depends on the machine", seed)
	d := &faultyDisk{dir: "/new/parents/data", disk: simdisk.New(), random: rand.New(rand.NewPCG(seed, 0))}
	d.mend()
	return d
}

func (d *faultyDisk) mend() { d.stepsLeft.Store(1 << 60) }

// open is for Config.open.
func (d *faultyDisk) open(dir string) (storage, error) {
	d.off.Store(false)
	d.disk.Hook = func(operation string) error {
		name, _, _ := strings.Cut(operation, " ")
		switch isStep := name == "write" || name == "sync" || name == "rename"; {
		case d.off.Load():
			return errPower
		case isStep && d.stepsLeft.Add(-1) < 0:
			return errDisk
		}
		return nil
	}

	opened, err := files.OpenWith(dir, files.Options{Disk: d.disk})
	return recordedStorage{opened, d}, err
}

// losePower discards a random part of what wasn't synced. No node may be open.
func (d *faultyDisk) losePower() { d.disk = d.disk.Crash(d.random.IntN) }

// recordedStorage collects the entries of a faultyDisk.
type recordedStorage struct {
	*files.Dir
	disk *faultyDisk
}

// Append notes the entries. The first one of a start replaces those that were lost.
func (s recordedStorage) Append(records []wal.Encoded) error {
	for _, r := range records {
		readable, err := wal.ReadDamaged([]wal.Segment{wal.Scan(0, r.Data)})
		if err != nil {
			return err
		}
		for _, e := range readable.Entries {
			s.disk.entries = append(s.disk.entries[:e.Index-1], e)
		}
	}
	return s.Dir.Append(records)
}

// writtenBytes returns where the records of a log file end, by following their length prefixes.
func writtenBytes(data []byte) int64 {
	end := 0
	for end < len(data) {
		length, n := binary.Uvarint(data[end:])
		if length == 0 {
			break
		}
		end += n + int(min(length, files.SegmentSize))
	}
	return int64(min(end, len(data)))
}

// recoverLog reads the log of a directory, also while a node uses it.
func recoverLog(dir string) (*wal.Recovery, error) {
	paths, err := filepath.Glob(filepath.Join(dir, logFiles))
	if err != nil {
		return nil, err
	}

	var segments [][]byte
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		segments = append(segments, data)
	}
	return wal.Recover(segments, wal.StandardRules())
}
