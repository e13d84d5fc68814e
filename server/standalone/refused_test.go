package standalone

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// scannedConfig returns a configuration whose renames and removals fail with the error that refuse returns, as they do
// on Windows while a virus scanner has the file open.
func scannedConfig(dir string, refuse func(step string) error) Config {
	return Config{Dir: dir, NoSync: true, open: func(dir string) (storage, error) {
		return files.OpenWith(dir, files.Options{Disk: osdisk.Disk{}, Hook: func(step string, do func() error) error {
			if step == "rename" || step == "remove" {
				if err := refuse(step); err != nil {
					return err
				}
			}
			return do()
		}})
	}}
}

// writeAndDefragment makes the node update its marker, publish a snapshot, and remove old files.
func writeAndDefragment(t *testing.T, n *Node, prefix string) {
	t.Helper()
	for i := range 3 {
		put(t, n, fmt.Sprint(prefix, i), "v")
		time.Sleep(2 * syncMarkerDelay)
	}
	if err := n.Defragment(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestEachRenameAndRemovalMayBeRefusedOnce(t *testing.T) {
	for _, refusal := range []error{syscall.EPERM, syscall.EACCES, syscall.EBUSY, syscall.ENOTEMPTY} {
		synctest.Test(t, func(t *testing.T) {
			var calls atomic.Int64
			config := scannedConfig(t.TempDir(), func(string) error {
				if calls.Add(1)%2 == 1 {
					return refusal
				}
				return nil
			})

			for round := range int64(3) {
				n := open(t, config)
				if got := count(t, n, ""); got != 3*round {
					t.Fatalf("with %v, %d keys are left after %d rounds", refusal, got, round)
				}
				writeAndDefragment(t, n, fmt.Sprint(round))
				if err := n.Close(); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// A backup program can keep files open for minutes.
func TestNodeOutlastsLongRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refusedStep atomic.Value
		config := scannedConfig(t.TempDir(), func(step string) error {
			if step == refusedStep.Load() {
				return syscall.EPERM
			}
			return nil
		})
		n := open(t, config)

		refusedStep.Store("rename")
		for i := range 60 {
			put(t, n, fmt.Sprint("k", i), "v")
			time.Sleep(time.Second)
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}

		refusedStep.Store("")
		n = open(t, config)
		if got := count(t, n, "k"); got != 60 {
			t.Errorf("%d keys are left", got)
		}
	})
}

func TestObsoleteFilesAreRemovedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var isRefused atomic.Bool
		n := open(t, Config{Dir: dir, NoSync: true, open: func(dir string) (storage, error) {
			opened, err := files.OpenWith(dir, files.Options{Disk: osdisk.Disk{}})
			return refusingStorage{opened, &isRefused}, err
		}})
		countSnapshots := func() int {
			names, _ := filepath.Glob(filepath.Join(dir, "snapshot", "*"))
			return len(names)
		}

		isRefused.Store(true)
		for _, prefix := range []string{"a", "b", "c"} {
			writeAndDefragment(t, n, prefix)
		}
		during := countSnapshots()
		isRefused.Store(false)
		writeAndDefragment(t, n, "d")
		if after := countSnapshots(); during != 3 || after != 1 {
			t.Errorf("there were %d snapshots during the refusals, and %d afterward", during, after)
		}
	})
}

type refusingStorage struct {
	storage
	isRefused *atomic.Bool
}

func (s refusingStorage) RemoveSnapshots(newest string, others ...string) error {
	if s.isRefused.Load() {
		return files.ErrRefused
	}
	return s.storage.RemoveSnapshots(newest, others...)
}

func TestOtherErrorsOfRenameStopTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isBroken atomic.Bool
		n := open(t, scannedConfig(t.TempDir(), func(string) error {
			if isBroken.Load() {
				return syscall.EIO
			}
			return nil
		}))

		isBroken.Store(true)
		put(t, n, "k", "v")
		<-n.Stopped()
		if err := n.Close(); err == nil {
			t.Error("Close hides the error")
		}
	})
}

type untrimmedStorage struct{ storage }

func (untrimmedStorage) Trim(uint64) error { return files.ErrRefused }

// openUntrimmed opens a node whose old log files can't be removed.
func openUntrimmed(t *testing.T, dir string) *Node {
	t.Helper()
	return open(t, Config{Dir: dir, open: func(dir string) (storage, error) {
		opened, err := files.OpenWith(dir, files.Options{Disk: osdisk.Disk{}})
		return untrimmedStorage{opened}, err
	}})
}

func TestOnlyAnImportNeedsItsOldLogRemoved(t *testing.T) {
	n := openUntrimmed(t, t.TempDir())
	if err := n.Defragment(t.Context()); err != nil {
		t.Fatal(err)
	}

	err := n.Import(t.Context(), bytes.NewReader(export(t, open(t, Config{}))), core.CopyExactly)
	if cause := n.Close(); !errors.Is(err, ErrStopped) || !errors.Is(cause, files.ErrRefused) {
		t.Errorf("Import returned %v and Close %v, want the refusal to stop the node", err, cause)
	}
}

// The log from before an import must not stand in for a damaged checkpoint, because it lacks the imported data.
func TestDamagedCheckpointBesideTheOldLog(t *testing.T) {
	useTmpfs(t)
	source := open(t, Config{})
	put(t, source, "imported", "")

	dir := t.TempDir()
	n := openUntrimmed(t, dir)
	_ = n.Import(t.Context(), bytes.NewReader(export(t, source)), core.CopyExactly) // it stops the node after inserting the checkpoint
	_ = n.Close()
	n = openUntrimmed(t, dir)
	put(t, n, "later", "")
	if keys, err := count(t, n, ""), n.Close(); keys != 2 || err != nil {
		t.Fatalf("the intact directory has %d keys, want 2; %v", keys, err)
	}

	paths, _ := filepath.Glob(filepath.Join(dir, logFiles))
	checkpoint := paths[1]
	whole, err := os.ReadFile(checkpoint)
	if err != nil {
		t.Fatal(err)
	}
	flipped := bytes.Clone(whole)
	flipped[len(whole)/2] ^= 1

	for name, data := range map[string][]byte{"flipped": flipped, "truncated": whole[:len(whole)-1], "empty": nil} {
		if err := os.WriteFile(checkpoint, data, 0o600); err != nil {
			t.Fatal(err)
		}
		before := readImage(t, dir)

		_, verifyErr := Verify(dir)
		_, openErr := Open(Config{Dir: dir})
		if !errors.As(verifyErr, new(*DamagedError)) || !errors.As(openErr, new(*DamagedError)) {
			t.Fatalf("%s: Verify returned %v and Open %v, want damage", name, verifyErr, openErr)
		}
		if !reflect.DeepEqual(readImage(t, dir), before) {
			t.Errorf("%s: the directory has changed", name)
		}
	}

	plan, err := PlanRepair(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(plan.Apply(), plan.Close()); err != nil {
		t.Fatal(err)
	}
	if keys := count(t, open(t, Config{Dir: dir}), ""); keys != 2 {
		t.Errorf("the repaired directory has %d keys, want 2", keys)
	}
}
