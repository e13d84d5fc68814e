package standalone

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// walkFiles calls f for each file and directory in dir.
func walkFiles(dir string, f func(path string, info fs.FileInfo)) {
	_ = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil { // the node may have just deleted the file
			f(path, info)
		}
		return nil
	})
}

func bytesIn(dir string) (total int64) {
	walkFiles(dir, func(_ string, info fs.FileInfo) { total += info.Size() })
	return total
}

// smallDisk is a data directory on a disk with a capacity.
type smallDisk struct {
	*files.Dir
	path     string
	capacity int64
}

func (d smallDisk) Free() int64 {
	return d.capacity - bytesIn(d.path)
}

func (d smallDisk) Sync() error {
	if d.Free() < 0 {
		return syscall.ENOSPC
	}
	return d.Dir.Sync()
}

func (d smallDisk) SaveSnapshot(save func(io.Writer) (string, error)) error {
	return d.Dir.SaveSnapshot(func(w io.Writer) (string, error) {
		name, err := save(w)
		if err == nil && bytesIn(d.path) > d.capacity {
			err = syscall.ENOSPC
		}
		return name, err
	})
}

// On a full disk, the node refuses puts and keeps serving reads and deletes, also after restarts. Deleting,
// compacting and defragmenting makes room again.
func TestNoRoomOnDisk(t *testing.T) {
	useTmpfs(t)
	for name, c := range map[string]struct {
		snapshotBytes, capacity int64
	}{
		"for a snapshot": {4 << 20, 28 << 20},
		"for the log":    {1 << 30, 28 << 20},
	} {
		t.Run(name, func(t *testing.T) {
			config := Config{Dir: t.TempDir(), SnapshotBytes: c.snapshotBytes, open: func(path string) (storage, error) {
				dir, err := files.OpenWith(path, files.Options{Disk: osdisk.Disk{}})
				return smallDisk{dir, path, c.capacity}, err
			}}

			n := open(t, config)
			value := strings.Repeat("v", 1<<20)
			var keys int64
			for ; ; keys++ {
				if _, err := n.Do(t.Context(), kv.PutRequest{Key: fmt.Sprint("k", keys), Value: value}); errors.Is(err, kv.ErrNoSpace) {
					break
				} else if err != nil || keys > 100 {
					t.Fatalf("after %d MiB: %v", keys, err)
				}
				awaitIdle(t, n)
			}

			for range 3 {
				for range 30 { // refused writes take up no space
					if _, err := n.Do(t.Context(), kv.PutRequest{Key: "k", Value: value}); !errors.Is(err, kv.ErrNoSpace) {
						t.Fatal(err)
					}
				}
				if err := n.Defragment(t.Context()); !errors.Is(err, kv.ErrNoSpace) || count(t, n, "k") != keys {
					t.Fatalf("Defragment: %v; %d keys, want %d", err, count(t, n, "k"), keys)
				}
				if err := n.Close(); err != nil {
					t.Fatal(err)
				}
				n = open(t, config)
			}

			do(t, n, kv.DeleteRangeRequest{Span: kv.Prefix("k")})
			do(t, n, kv.CompactRequest{Revision: n.Status().Revision})
			if err := n.Defragment(t.Context()); err != nil || bytesIn(config.Dir) > 2*files.SegmentSize {
				t.Fatalf("Defragment: %v; %d bytes are left on disk", err, bytesIn(config.Dir))
			}
			put(t, n, "k", value)
		})
	}
}

// tightDisk has space for a put only while it has one copy of the store.
type tightDisk struct {
	*gatedStorage
	checkpointGate chan struct{}
	hasTwoCopies   atomic.Bool
}

// openTight opens a node on a tightDisk, and puts the key "before".
func openTight(t *testing.T) (*Node, *tightDisk) {
	t.Helper()
	disk := &tightDisk{gatedStorage: newGatedStorage(), checkpointGate: make(chan struct{}, 1)}
	n := open(t, Config{Compaction: Compaction{KeepAll: true}, open: func(string) (storage, error) { return disk, nil }})
	put(t, n, "before", "")
	return n, disk
}

func (d *tightDisk) Free() int64 {
	if d.hasTwoCopies.Load() {
		return minFreeToGrow - 1
	}
	return minFreeToGrow + 1<<20
}

func (d *tightDisk) SaveSnapshot(save func(io.Writer) (string, error)) error {
	d.hasTwoCopies.Store(true)
	return d.gatedStorage.SaveSnapshot(save)
}

func (d *tightDisk) InsertCheckpoint(wal.Encoded) error {
	d.checkpointGate <- struct{}{}
	<-d.checkpointGate
	return nil
}

func (d *tightDisk) RemoveSnapshots(string, ...string) error {
	d.hasTwoCopies.Store(false)
	return nil
}

// A snapshot takes the space of a put only for a while. The put waits, both for the snapshot and for its checkpoint.
func TestPutWaitsForTheSpaceOfASnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, disk := openTight(t)
		disk.snapshotGate <- struct{}{}
		disk.checkpointGate <- struct{}{}
		startSnapshot(n)

		var clients sync.WaitGroup
		for i, gate := range []chan struct{}{disk.snapshotGate, disk.checkpointGate} {
			synctest.Wait()
			clients.Go(func() { put(t, n, fmt.Sprint("k", i), "") })
			synctest.Wait()
			<-gate
		}

		clients.Wait()
		if count(t, n, "k") != 2 || len(n.Status().Alarms) > 0 {
			t.Errorf("%d of 2 keys, and the alarms %v", count(t, n, "k"), n.Status().Alarms)
		}
	})
}

// filledDisk is a data directory on a disk that another program fills while full is set.
type filledDisk struct {
	*files.Dir
	full *atomic.Bool
}

func (d filledDisk) Free() int64 {
	if d.full.Load() {
		return 0
	}
	return 1 << 40
}

// On a disk without any space, the node says so, and logs nothing but revocations.
func TestDiskFilledByOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var full atomic.Bool
		var log logBuffer
		logger := slog.New(slog.NewTextHandler(&log, nil))
		n := open(t, Config{Dir: t.TempDir(), Log: logger, open: func(path string) (storage, error) {
			dir, err := files.OpenWith(path, files.Options{Disk: osdisk.Disk{}})
			return filledDisk{dir, &full}, err
		}})

		do(t, n, kv.LeaseGrantRequest{ID: 7, TTL: 3})
		do(t, n, kv.PutRequest{Key: "a", Lease: 7})
		put(t, n, "b", "")
		full.Store(true)
		time.Sleep(10 * time.Second)
		_, err := n.Do(t.Context(), kv.DeleteRangeRequest{Key: "b"})
		if !errors.Is(err, kv.ErrNoSpace) || !errors.Is(n.Defragment(t.Context()), kv.ErrNoSpace) || count(t, n, "") != 1 {
			t.Errorf("on the full disk: %v, %d keys", err, count(t, n, ""))
		}
		if !n.Status().DiskFull || !log.contains("data-dir="+n.config.Dir+" free-bytes=0") {
			t.Error("the full disk is not reported")
		}

		full.Store(false)
		time.Sleep(time.Second)
		if n.Status().DiskFull {
			t.Error("the disk still counts as full")
		}
	})
}
