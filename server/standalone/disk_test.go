package standalone

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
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
	random *rand.Rand
	// off is set while there is no power. stepsToFailure counts down to the next error. If rare is set, it skips
	// writes and syncs.
	off            atomic.Bool
	stepsToFailure atomic.Int64
	rare           bool
	// checkpoints tells for each inserted checkpoint whether its name is durable. Its contents always are.
	checkpoints map[string]bool

	// mu guards the fields below. It also keeps a node from removing files, which it does in the background, between
	// the moment when the disk lists them and the moment when it reads or damages them.
	mu sync.Mutex
	// failureRNG decides how a step fails. failed counts the failures by step name.
	failureRNG *rand.Rand
	failed     map[string]int
	// durable holds the durable size of each log file. After a failed sync, stale caps that size until the file is
	// rewritten, because the kernel considers its pages clean.
	durable, stale map[string]int64
	// entries holds every entry that was ever in the log, including compacted ones.
	entries []raft.Entry
}

func newDisk(t *testing.T) *faultyDisk {
	t.Helper()
	seed := rand.Uint64()
	t.Logf("seed %d; what happens also depends on the machine", seed)
	return &faultyDisk{
		dir: t.TempDir(), random: rand.New(rand.NewPCG(seed, 0)), failureRNG: rand.New(rand.NewPCG(seed, 1)),
		failed: map[string]int{}, durable: map[string]int64{}, checkpoints: map[string]bool{},
	}
}

// open is for Config.open.
func (d *faultyDisk) open(dir string) (storage, error) {
	d.off.Store(false)
	opened, err := files.OpenWith(dir, files.Options{Disk: osdisk.Disk{}, Hook: d.step})
	if err != nil {
		return nil, err
	}
	return &faultyStorage{opened, d}, nil
}

// step performs one operation on the files, unless the disk injects an error or the power is off.
func (d *faultyDisk) step(name string, do func() error) error {
	if d.off.Load() {
		return errPower
	}
	isCommon := name == "write" || name == "sync"
	if (!isCommon || !d.rare) && d.stepsToFailure.Add(-1) == 0 {
		return d.fail(name, do)
	}

	if name == "remove" {
		d.mu.Lock()
		defer d.mu.Unlock()
	}
	if err := do(); err != nil {
		return err
	}

	switch name {
	case "close":
		return d.markSynced()
	case "rewrite":
		return d.markRewritten()
	}
	return nil
}

// markRewritten records that the newest log file is no longer stale.
func (d *faultyDisk) markRewritten() error {
	d.mu.Lock()
	defer d.mu.Unlock()

	sizes, err := d.sizes(logFiles)
	delete(d.stale, slices.Max(slices.Collect(maps.Keys(sizes))))
	return err
}

// fail lets a step fail before it is done, half-way or afterwards.
func (d *faultyDisk) fail(name string, do func() error) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.failed[name]++
	switch {
	case name == "sync" || name == "close":
		sizes, err := d.sizes(logFiles)
		for path := range sizes {
			sizes[path] = d.durable[path]
		}
		d.stale = sizes
		return errors.Join(err, errDisk)
	case d.failureRNG.IntN(3) == 0:
		return errDisk
	case name == "write":
		return d.partialWrite(logFiles, do)
	case name == "save":
		return d.partialWrite("snapshot/*.part", do)
	}
	return errors.Join(do(), errDisk)
}

// partialWrite performs a write and then discards a random suffix of it. The caller must hold d.mu.
func (d *faultyDisk) partialWrite(pattern string, write func() error) error {
	before, err := d.sizes(pattern)
	if err := errors.Join(err, write()); err != nil {
		return err
	}

	after, err := d.sizes(pattern)
	if err != nil {
		return err
	}

	for path, size := range after {
		if _, ok := before[path]; !ok && pattern == logFiles { // a checkpoint may have been inserted meanwhile
			continue
		}
		if err := os.Truncate(path, before[path]+d.failureRNG.Int64N(size-before[path]+1)); err != nil {
			return err
		}
	}
	return errDisk
}

// sizes returns the sizes of some files, without the space that a log file has only allocated. The caller must
// hold d.mu.
func (d *faultyDisk) sizes(pattern string) (map[string]int64, error) {
	paths, err := filepath.Glob(filepath.Join(d.dir, pattern))
	if err != nil {
		return nil, err
	}

	sizes := map[string]int64{}
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		sizes[path] = info.Size()
		if info.Size() == files.SegmentSize {
			data, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			sizes[path] = writtenBytes(data)
		}
	}
	return sizes, nil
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

// markSynced records that the log is durable, except for stale files.
func (d *faultyDisk) markSynced() error {
	d.mu.Lock()
	defer d.mu.Unlock()

	durable, err := d.sizes(logFiles)
	if err != nil {
		return err
	}
	if d.off.Load() { // the power may have failed during the sync, which is then not acknowledged
		return errPower
	}
	for path, size := range d.stale {
		durable[path] = min(durable[path], size)
	}
	d.durable = durable
	return nil
}

// losePower discards a random part of the unsynced data: the ends of files, and sectors before them.
func (d *faultyDisk) losePower() error {
	d.mu.Lock()
	defer d.mu.Unlock()

	sizes, err := d.sizes(logFiles)
	if err != nil {
		return err
	}

	for path, size := range sizes {
		if isDurable, isCheckpoint := d.checkpoints[path]; isCheckpoint {
			if !isDurable && d.random.IntN(2) == 0 {
				if err := os.Remove(path); err != nil {
					return err
				}
			}
			continue
		}

		durable := min(d.durable[path], size) // 0 for a new file, which may be there or not
		if durable == 0 && d.random.IntN(2) == 0 {
			if err := os.RemoveAll(filepath.Dir(path)); err != nil {
				return err
			}
			continue
		}

		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if len(data) != files.SegmentSize || d.random.IntN(4) == 0 { // an allocated file usually keeps its size
			data = data[:durable+d.random.Int64N(size-durable+1)]
		}

		for from := int(durable); from < min(len(data), int(size)); from = (from/512 + 1) * 512 {
			if d.random.IntN(3) == 0 {
				clear(data[from:min(len(data), (from/512+1)*512)])
			}
		}
		if err := os.WriteFile(path, data, 0o600); err != nil {
			return err
		}
	}
	d.stale = nil
	return nil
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

// collect reads the entries of the log.
func (d *faultyDisk) collect() error {
	d.mu.Lock()
	defer d.mu.Unlock()

	log, err := recoverLog(d.dir)
	if err != nil {
		return err
	}
	for _, e := range logEntries(log) {
		d.entries = append(d.entries[:e.Index-1], e)
	}
	return nil
}

// faultyStorage connects a node to a faultyDisk.
type faultyStorage struct {
	*files.Dir
	disk *faultyDisk
}

func (a *faultyStorage) Load(accept func(files.Log) error) error {
	if err := a.Dir.Load(accept); err != nil {
		return err
	}
	for path := range a.disk.checkpoints {
		a.disk.checkpoints[path] = true
	}
	return a.disk.markSynced()
}

func (a *faultyStorage) Sync() error {
	if err := a.Dir.Sync(); err != nil {
		return err
	}
	return a.disk.markSynced()
}

// InsertCheckpoint reads the log before the checkpoint makes Recover skip it.
func (a *faultyStorage) InsertCheckpoint(r wal.Encoded) error {
	if err := a.disk.collect(); err != nil {
		return err
	}

	err := a.Dir.InsertCheckpoint(r)
	a.disk.checkpoints[filepath.Join(a.disk.dir, fmt.Sprintf("log/%020d/%020d", r.Number, r.Number+1))] = err == nil
	return err
}
