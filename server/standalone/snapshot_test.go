package standalone

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// snapshotRun puts numbered keys around the snapshots of a node, and copies its directory at every step of the disk.
type snapshotRun struct {
	*files.Dir
	t    *testing.T
	node *Node
	// putsMeanwhile makes a put come before each step that a snapshot takes in the background.
	putsMeanwhile bool
	// inBackground is set from the first of those steps on, except during such a put.
	inBackground    bool
	backgroundSteps []string

	puts    atomic.Int64
	crashes []crash
}

// crash is what a process would leave if it were killed at some step.
type crash struct {
	step         string
	files        image
	acknowledged int64
}

func (r *snapshotRun) SaveSnapshot(save func(io.Writer) (string, error)) error {
	r.inBackground = true
	return r.Dir.SaveSnapshot(save)
}

func (r *snapshotRun) nextPut() kv.Request { return kv.PutRequest{Key: fmt.Sprint(r.puts.Add(1) - 1)} }

func (r *snapshotRun) put() {
	if _, err := r.node.Do(r.t.Context(), r.nextPut()); err != nil {
		r.t.Error(err)
	}
}

func (r *snapshotRun) step(name string, do func() error) error {
	if r.node == nil {
		return do()
	}
	if r.inBackground {
		r.backgroundSteps = append(r.backgroundSteps, name)
		if r.putsMeanwhile {
			r.inBackground = false
			r.put()
			r.inBackground = true
		}
	}

	err := do()
	acknowledged := int64(r.node.Status().Revision - 1) // each put has added a revision
	r.crashes = append(r.crashes, crash{name, readImage(r.t, r.node.config.Dir), acknowledged})
	return err
}

// snapshot takes a snapshot while a put is in the log but hasn't been applied, unless withPut is false.
func (r *snapshotRun) snapshot(withPut bool) {
	n := r.node
	r.backgroundSteps = nil
	if withPut {
		startSnapshot(n, r.nextPut())
	} else {
		startSnapshot(n)
	}
	awaitIdle(r.t, n)
	r.inBackground = false

	// A power failure can undo any step that hasn't been synced, so nothing may be removed before the last sync.
	want := []string{
		"save", "sync file", "rename", "sync name", // the snapshot
		"make", "write file", "sync file", "rename", "sync name", "sync name", // the checkpoint
		"remove",
	}
	if got := r.backgroundSteps; len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
		r.t.Errorf("the steps are %q, want them to begin with %q", got, want)
	} else if !slices.Contains(got[len(want):], "sync name") {
		r.t.Errorf("the steps are %q, so the old log could reappear", got)
	}
}

// Puts continue at every step of a snapshot, and a crash at any of them loses nothing.
func TestCrashAtEveryStepOfASnapshot(t *testing.T) {
	useTmpfs(t)
	for _, putsMeanwhile := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := &snapshotRun{t: t, putsMeanwhile: putsMeanwhile}
			r.node = open(t, Config{Dir: t.TempDir(), MarkerDelay: time.Hour, open: func(dir string) (_ storage, err error) {
				r.Dir, err = files.OpenWith(dir, files.Options{Disk: osdisk.Disk{}, Hook: r.step})
				return r, err
			}})

			r.put()
			r.snapshot(true)
			r.snapshot(false) // without putsMeanwhile, no record has followed the previous split
			r.put()
			r.snapshot(true)

			for i, c := range slices.Clone(r.crashes) {
				if err := c.recover(t); err != nil {
					t.Errorf("putsMeanwhile %t, after step %d (%s): %v", putsMeanwhile, i, c.step, err)
				}
			}
		})
	}
}

// recover checks that the directory has every acknowledged put, and still does after another put and snapshot.
func (c crash) recover(t *testing.T) error {
	config := Config{Dir: t.TempDir()}
	c.files.write(t, config.Dir)
	for range 2 {
		if _, err := Verify(config.Dir); err != nil {
			return err
		}

		n := open(t, config)
		for key := range c.acknowledged {
			if len(do(t, n, kv.Get(fmt.Sprint(key))).(kv.RangeResponse).KVs) == 0 {
				return fmt.Errorf("put %d of %d is lost", key, c.acknowledged)
			}
		}
		put(t, n, fmt.Sprint(c.acknowledged), "")
		c.acknowledged++
		if err := cmp.Or(n.Defragment(t.Context()), n.Close()); err != nil {
			return err
		}
	}

	// Besides the four small files, there should be one snapshot, its checkpoint, and the log after that.
	if left := readImage(t, config.Dir); len(left) != 7 {
		return fmt.Errorf("the files left are %q", slices.Sorted(maps.Keys(left)))
	}
	return nil
}

// meteredStorage is a gatedStorage that counts the bytes of the log.
type meteredStorage struct {
	*gatedStorage
	logBytes atomic.Int64
}

func (s *meteredStorage) Append(records []wal.Encoded) error {
	for _, r := range records {
		s.logBytes.Add(int64(len(r.Data)))
	}
	return nil
}

func (s *meteredStorage) InsertCheckpoint(r wal.Encoded) error { return s.Append([]wal.Encoded{r}) }

// The writes that arrive during a snapshot neither wait for it nor get copied when it ends.
func TestWritesDuringASnapshotAreLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &meteredStorage{gatedStorage: newGatedStorage()}
		n := open(t, Config{SnapshotBytes: 1 << 30, open: func(string) (storage, error) { return disk, nil }})
		disk.snapshotGate <- struct{}{}
		startSnapshot(n)

		const puts = 20
		for i := range puts {
			put(t, n, fmt.Sprint(i), strings.Repeat("v", 1<<20))
		}
		<-disk.snapshotGate
		awaitIdle(t, n)

		if got := disk.logBytes.Load() >> 20; got != puts || disk.saves.Load() == 0 {
			t.Errorf("%d puts of 1 MiB logged %d MiB, with %d snapshots", puts, got, disk.saves.Load())
		}
	})
}

// steppedStorage keeps nothing, and needs a token for each snapshot.
type steppedStorage struct {
	NopStorage
	tokens chan struct{}
}

func (s steppedStorage) SaveSnapshot(save func(io.Writer) (string, error)) error {
	<-s.tokens
	return s.NopStorage.SaveSnapshot(save)
}

// If each snapshot is due as soon as the previous one ends, Defragment waits only for the first that began after it.
func TestDefragmentAmongConstantSnapshots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := steppedStorage{tokens: make(chan struct{})}
		defer close(disk.tokens)
		n := open(t, Config{SnapshotBytes: 1000, InWasm: true, open: func(string) (storage, error) { return disk, nil }})
		size := 1000
		makeSnapshotDue := func() {
			size *= 4
			put(t, n, "k", strings.Repeat("v", size))
		}

		makeSnapshotDue()
		put(t, n, "not in the first snapshot", "")
		done := make(chan error, 1)
		go func() { done <- n.Defragment(t.Context()) }()
		synctest.Wait()

		for snapshots, wantDone := range []int{0, 1} {
			makeSnapshotDue()
			disk.tokens <- struct{}{}
			synctest.Wait()
			if len(done) != wantDone {
				t.Fatalf("after %d snapshots, %d calls have returned, want %d", snapshots+1, len(done), wantDone)
			}
		}
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
