package server

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/files"
)

const firstLogFile = "log/00000000000000000001/00000000000000000001"

// After the loss of its end and of the marker, a repair can't know which numbers the log has used.
func TestLogFromBeforeRepair(t *testing.T) {
	n := open(t, Config{Dir: t.TempDir()})
	dir := n.config.Dir
	for i := range 30 {
		put(t, n, fmt.Sprint(i), "v")
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	before := readImage(t, dir)
	image{firstLogFile: before[firstLogFile][:1000], files.IdentityFile: before[files.IdentityFile]}.write(t, dir)
	plan, err := PlanRepair(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(plan.Apply(), plan.Close()); err != nil {
		t.Fatal(err)
	}

	before[files.MarkerFile] = readImage(t, dir)[files.MarkerFile]
	before.write(t, dir)
	if _, err := Verify(dir); !errors.As(err, new(*DamagedError)) || !strings.Contains(err.Error(), "is missing") {
		t.Errorf("Verify: %v", err)
	}
}

// All damage that Verify detects can be repaired. The node then serves one of its earlier states.
func TestRepairEveryDamage(t *testing.T) {
	depth.SkipIfShort(t, "it repairs a directory twice for each of its bytes")
	useTmpfs(t)
	for _, snapshotBytes := range []int64{0, 100} {
		t.Run(fmt.Sprint("snapshots after ", snapshotBytes), func(t *testing.T) {
			n := open(t, Config{Dir: t.TempDir(), snapshotBytes: snapshotBytes})
			states := [][]kv.KeyValue{nil}
			for i := range 3 {
				put(t, n, fmt.Sprint("k", i%2), fmt.Sprint("v", i))
				states = append(states, allPairs(t, n))
				if i == 1 && snapshotBytes > 0 {
					awaitSnapshot(t, n)
				}
			}
			if err := n.Close(); err != nil {
				t.Fatal(err)
			}

			served := map[int]int{}
			damageAll(t, n.config.Dir, func(what string, _ bool) {
				if _, err := Verify(n.config.Dir); err == nil {
					return
				}
				dir := filepath.Join(t.TempDir(), "data")
				if err := os.CopyFS(dir, os.DirFS(n.config.Dir)); err != nil {
					t.Fatal(err)
				}
				served[checkRepair(t, what, dir, states)]++
			})

			t.Log("the moments that were served, and how often:", served)
			if len(served) == 0 {
				t.Error("no damage was refused")
			}
		})
	}
}

// allPairs returns all keys and values of a node.
func allPairs(t *testing.T, n *Node) []kv.KeyValue {
	t.Helper()
	resp, err := n.Do(t.Context(), kv.RangeRequest{Span: kv.Prefix("")})
	if err != nil {
		t.Fatal(err)
	}
	return resp.(kv.RangeResponse).KVs
}

// awaitSnapshot waits until the log builds on a snapshot.
func awaitSnapshot(t *testing.T, n *Node) {
	t.Helper()
	for {
		log, err := recoverLog(n.config.Dir) // the node may remove it meanwhile
		if err == nil && log.Base != nil && log.Base.Snapshot.Last.Index > 0 {
			return
		}
		time.Sleep(time.Millisecond)
	}
}

// checkRepair repairs a directory and returns the index of the earlier state that the node then serves.
func checkRepair(t *testing.T, what, dir string, states [][]kv.KeyValue) int {
	t.Helper()
	r, err := PlanRepair(dir)
	if err != nil || r == nil {
		t.Fatalf("%s: %v", what, err)
	}
	if err := errors.Join(r.Apply(), r.Close()); err != nil {
		t.Fatalf("%s: %v", what, err)
	}

	report, err := Verify(dir)
	if err != nil || report.Revision != r.Revision || report.Keys != r.Keys {
		t.Fatalf("%s: %+v is planned, and there is %+v, %v", what, r, report, err)
	}
	if _, err := Verify(r.Backup); !errors.As(err, new(*DamagedError)) {
		t.Fatalf("%s: the copy of the damaged directory: %v", what, err)
	}

	n := open(t, Config{Dir: dir})
	got := allPairs(t, n)
	put(t, n, "more", "v")
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	for i := range states {
		if reflect.DeepEqual(got, states[i]) {
			return i
		}
	}
	t.Fatalf("%s: the node serves %v, which it never did before", what, got)
	return 0
}

// A repair that is interrupted at any step can be done again, and saves as much as one that is not.
func TestRepairInterrupted(t *testing.T) {
	useTmpfs(t)
	n := open(t, Config{Dir: t.TempDir()})
	for i := range 5 {
		put(t, n, fmt.Sprint("k", i), "v")
	}
	crashed := crashImage(t, n, true)

	flipped := readImage(t, crashed)
	for _, name := range []string{firstLogFile, files.IdentityFile} {
		flipped[name][writtenBytes(flipped[name])*3/4] ^= 1
	}
	truncated := readImage(t, crashed)
	truncated[firstLogFile] = truncated[firstLogFile][:writtenBytes(truncated[firstLogFile])*3/4]
	delete(truncated, files.MarkerFile)

	t.Run("flipped bits", func(t *testing.T) { interruptEveryStep(t, flipped) })
	t.Run("no end and no marker", func(t *testing.T) { interruptEveryStep(t, truncated) })
	t.Run("too large for a record", func(t *testing.T) {
		defer func(limit int64) { maxRepairRecordBytes = limit }(maxRepairRecordBytes)
		maxRepairRecordBytes = 0
		interruptEveryStep(t, truncated)
	})
}

// interruptEveryStep interrupts the repair of a directory that has lost some of its five keys, finishes it if
// necessary, and starts a node.
func interruptEveryStep(t *testing.T, damaged image) {
	t.Helper()
	for steps := 0; ; steps++ {
		dir := filepath.Join(t.TempDir(), "data")
		damaged.write(t, dir)
		planned, interruption := interruptedRepair(t, dir, steps)
		if _, err := Verify(dir); err != nil {
			if _, err := interruptedRepair(t, dir, 1000); err != nil {
				t.Fatalf("again after %d steps: %v", steps, err)
			}
		}

		n := open(t, Config{Dir: dir})
		if served := len(allPairs(t, n)); int64(served) != planned || planned == 0 || planned == 5 {
			t.Fatalf("interrupted after %d steps: %d keys, want %d", steps, served, planned)
		}
		if !bytes.Equal(readImage(t, dir+".damaged-1")[firstLogFile], damaged[firstLogFile]) {
			t.Fatalf("interrupted after %d steps: the copy of the damaged log has changed", steps)
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}

		if interruption == nil {
			if steps < 10 {
				t.Errorf("a repair has only %d steps", steps)
			}
			return
		}
	}
}

// interruptedRepair repairs a directory, but is interrupted after some steps. It returns how many keys were to be
// saved.
func interruptedRepair(t *testing.T, dir string, steps int) (int64, error) {
	t.Helper()
	r, err := PlanRepair(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}

	begun := false
	r.dir, err = files.OpenWith(dir, files.Options{Hook: func(_ string, do func() error) error {
		if begun {
			steps--
		}
		if steps < 0 {
			return errPower
		}
		return do()
	}})
	if err != nil {
		t.Fatal(err)
	}

	begun = true
	err = r.Apply()
	_ = r.Close() // the error of Apply is the relevant one
	return r.Keys, err
}

// An unreadable file counts as damage, and the records before it are salvaged.
func TestRepairUnreadable(t *testing.T) {
	const unreadable = "/proc/self/mem" // at its beginning nothing is mapped
	if _, err := os.ReadFile(unreadable); !errors.Is(err, syscall.EIO) {
		t.Skip("there is no file here that fails like a bad sector")
	}

	n := open(t, Config{Dir: t.TempDir()})
	put(t, n, "a", "v")
	states := [][]kv.KeyValue{nil, allPairs(t, n)}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	n = open(t, n.config)
	put(t, n, "b", "v")
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	logs, err := filepath.Glob(filepath.Join(n.config.Dir, "log/*/*"))
	if err != nil || len(logs) != 2 {
		t.Fatal(logs, err)
	}
	if err := errors.Join(os.Remove(logs[1]), os.Symlink(unreadable, logs[1])); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(n.config); !errors.Is(err, syscall.EIO) {
		t.Errorf("a node on an unreadable log: %v", err)
	}
	if at := checkRepair(t, "an unreadable file", n.config.Dir, states); at != 1 {
		t.Errorf("moment %d was saved", at)
	}
}
