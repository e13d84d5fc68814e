package standalone

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// crampedDisk has a given number of bytes free for a snapshot. If isHidden is set, only a failed write reveals that.
type crampedDisk struct {
	*files.Dir
	path     string
	isHidden bool
	room     atomic.Int64
	// saves counts the snapshots and trials.
	saves atomic.Int64
}

func (d *crampedDisk) left() int64 {
	return d.room.Load() - bytesIn(filepath.Join(d.path, "snapshot", "own.part"))
}

func (d *crampedDisk) Free() int64 {
	if d.isHidden {
		return 1 << 40
	}
	return d.left()
}

func (d *crampedDisk) SaveSnapshot(save func(io.Writer) (string, error)) error {
	d.saves.Add(1)
	return d.Dir.SaveSnapshot(func(w io.Writer) (string, error) {
		name, err := save(w)
		if err == nil && d.left() < 0 {
			err = syscall.EDQUOT
		}
		return name, err
	})
}

// openCramped opens a node with 6 MiB in the keys "k0" to "k5", whose first snapshot has just been aborted.
func openCramped(t *testing.T, isHidden bool) (*Node, *crampedDisk) {
	t.Helper()
	disk := &crampedDisk{path: t.TempDir(), isHidden: isHidden}
	disk.room.Store(1 << 40)
	n := open(t, Config{Dir: disk.path, open: func(dir string) (_ storage, err error) {
		disk.Dir, err = files.OpenWith(dir, files.Options{Disk: osdisk.Disk{}})
		return disk, err
	}})
	for i := range 6 {
		put(t, n, fmt.Sprint("k", i), strings.Repeat("v", 1<<20))
	}

	disk.room.Store(5 << 20)
	if err := n.Defragment(t.Context()); !errors.Is(err, kv.ErrNoSpace) {
		t.Fatalf("Defragment returned %v, want ErrNoSpace", err)
	}
	awaitIdle(t, n)
	return n, disk
}

// Only the first of many aborted snapshots leaves anything on the disk.
func TestRepeatedAbortsTakeNoSpace(t *testing.T) {
	useTmpfs(t)
	for name, c := range map[string]struct{ isHidden, retriesPut, deletes bool }{
		"Defragment":               {},
		"Defragment among deletes": {deletes: true},
		"refused put":              {retriesPut: true},
		"hidden quota":             {isHidden: true, deletes: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, disk := openCramped(t, c.isHidden)
				attempt := func() error { return n.Defragment(t.Context()) }
				if c.retriesPut {
					attempt = func() error {
						_, err := n.Do(t.Context(), kv.PutRequest{Key: "refused"})
						return err
					}
				}
				listFiles := func() []string {
					time.Sleep(2 * syncMarkerDelay)
					return slices.Sorted(maps.Keys(readImage(t, disk.path)))
				}

				_ = attempt() // a refused put compacts the history once
				const rounds = 10
				before, wantIndex := listFiles(), n.Status().Index
				for range rounds {
					if c.deletes {
						do(t, n, kv.DeleteRangeRequest{Key: "absent"})
						wantIndex++
					}
					if err := attempt(); !errors.Is(err, kv.ErrNoSpace) {
						t.Fatalf("got %v, want ErrNoSpace", err)
					}
				}

				if after := listFiles(); !slices.Equal(after, before) || n.Status().Index != wantIndex {
					t.Errorf("the files went from %q to %q, and the log ends at entry %d, want %d",
						before, after, n.Status().Index, wantIndex)
				}
				if saves := disk.saves.Load(); saves < rounds {
					t.Errorf("only %d snapshots were aborted", saves)
				}
			})
		})
	}
}

// A snapshot that did not fit blocks neither a put nor the next snapshot.
func TestNodeRecoversFromAborts(t *testing.T) {
	useTmpfs(t)
	for name, makeRoom := range map[string]func(*testing.T, *Node, *crampedDisk){
		"the disk has grown": func(_ *testing.T, _ *Node, disk *crampedDisk) { disk.room.Store(7 << 20) },
		"the store has shrunk": func(t *testing.T, n *Node, _ *crampedDisk) {
			do(t, n, kv.DeleteRangeRequest{Key: "k0", End: "k2"})
			do(t, n, kv.CompactRequest{Revision: n.Status().Revision})
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, disk := openCramped(t, true)
				put(t, n, "k", "")

				makeRoom(t, n, disk)
				keys := count(t, n, "k")
				if err := cmp.Or(n.Defragment(t.Context()), n.Close()); err != nil {
					t.Fatal(err)
				}

				report, err := Verify(disk.path)
				if err != nil || report.Keys != keys || report.Bytes > files.SegmentSize {
					t.Errorf("Verify returned %+v, %v; want %d keys and a short log", report, err, keys)
				}
			})
		})
	}
}
