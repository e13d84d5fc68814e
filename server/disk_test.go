package server

import (
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

var (
	errPower = errors.New("the power is cut")
	errDisk  = errors.New("input/output error")
)

// disk is a disk that can fail, and lose its power with all that was not synced. It outlives the nodes that use it.
type disk struct {
	dir    string
	random *rand.Rand
	// off is set while there is no power, and left counts the steps until one fails. If rare is set, it counts only those
	// that are seldom done.
	off  atomic.Bool
	left atomic.Int64
	rare bool

	// chance decides how a step fails, and failed counts those that have, by name.
	chance *rand.Rand
	failed map[string]int
	// durable are the sizes up to which the log's files are on the medium. Those in stale are so permanently: a sync has
	// failed, the kernel takes them for written, and only what is written once more gets there.
	durable, stale map[string]int64
	// entries are all that were in the log, also those that a snapshot has replaced.
	entries []raft.Entry
}

func newDisk(t *testing.T) *disk {
	t.Helper()
	seed := rand.Uint64()
	t.Logf("seed %d; what happens also depends on the machine", seed)
	return &disk{
		dir: t.TempDir(), random: rand.New(rand.NewPCG(seed, 0)), chance: rand.New(rand.NewPCG(seed, 1)),
		failed: map[string]int{}, durable: map[string]int64{},
	}
}

// open is for Config.open.
func (d *disk) open(dir string) (storage, error) {
	d.off.Store(false)
	opened, err := files.OpenWithHook(dir, d.step)
	if err != nil {
		return nil, err
	}
	return &attached{opened, d}, nil
}

// step is for files.OpenWithHook.
func (d *disk) step(name string, do func() error) error {
	if d.off.Load() {
		return errPower
	}
	isCommon := name == "write" || name == "sync"
	if (!isCommon || !d.rare) && d.left.Add(-1) == 0 {
		return d.fail(name, do)
	}
	if err := do(); err != nil {
		return err
	}
	switch name {
	case "close":
		return d.synced()
	case "rewrite":
		sizes, err := d.sizes("log/*/*")
		delete(d.stale, slices.Max(slices.Collect(maps.Keys(sizes))))
		return err
	}
	return nil
}

// fail lets a step fail before it is done, half-way or afterwards.
func (d *disk) fail(name string, do func() error) error {
	d.failed[name]++
	switch {
	case name == "sync" || name == "close":
		sizes, err := d.sizes("log/*/*")
		for path := range sizes {
			sizes[path] = d.durable[path]
		}
		d.stale = sizes
		return errors.Join(err, errDisk)
	case d.chance.IntN(3) == 0:
		return errDisk
	case name == "write":
		return d.cutShort("log/*/*", do)
	case name == "save":
		return d.cutShort("snapshot/*.part", do)
	}
	return errors.Join(do(), errDisk)
}

// cutShort does a write, of which only a part gets into the files.
func (d *disk) cutShort(pattern string, write func() error) error {
	before, err := d.sizes(pattern)
	if err := errors.Join(err, write()); err != nil {
		return err
	}
	after, err := d.sizes(pattern)
	if err != nil {
		return err
	}
	for path, size := range after {
		if err := os.Truncate(path, before[path]+d.chance.Int64N(size-before[path]+1)); err != nil {
			return err
		}
	}
	return errDisk
}

// sizes returns the sizes of some files.
func (d *disk) sizes(pattern string) (map[string]int64, error) {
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
	}
	return sizes, nil
}

// synced notes that the log is on the medium now, but for stale files.
func (d *disk) synced() error {
	durable, err := d.sizes("log/*/*")
	if err != nil {
		return err
	}
	if d.off.Load() { // it may have been cut before the sync: nobody hears of it
		return errPower
	}
	for path, size := range d.stale {
		durable[path] = min(durable[path], size)
	}
	d.durable = durable
	return nil
}

// losePower takes away a random part of what is not on the medium: the ends of files, and sectors before them.
func (d *disk) losePower() error {
	sizes, err := d.sizes("log/*/*")
	if err != nil {
		return err
	}
	for path, size := range sizes {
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
		data = data[:durable+d.random.Int64N(size-durable+1)]
		for from := int(durable); from < len(data); from = (from/512 + 1) * 512 {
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
	paths, err := filepath.Glob(filepath.Join(dir, "log/*/*"))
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
func (d *disk) collect() error {
	log, err := recoverLog(d.dir)
	if err != nil {
		return err
	}
	for _, e := range logEntries(log) {
		d.entries = append(d.entries[:e.Index-1], e)
	}
	return nil
}

// attached is a disk while a node uses it.
type attached struct {
	*files.Dir
	disk *disk
}

func (a *attached) Load() (files.Log, error) {
	log, err := a.Dir.Load()
	if err == nil {
		err = a.disk.synced()
	}
	return log, err
}

func (a *attached) Sync() error {
	if err := a.Dir.Sync(); err != nil {
		return err
	}
	return a.disk.synced()
}

// Append reads the log before a Base makes Recover skip it.
func (a *attached) Append(records []wal.Encoded) error {
	if slices.ContainsFunc(records, func(r wal.Encoded) bool { return r.Base }) {
		if err := a.disk.collect(); err != nil {
			return err
		}
	}
	return a.Dir.Append(records)
}
