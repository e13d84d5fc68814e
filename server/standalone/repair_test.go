package standalone

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/files"
)

const firstLogFile = "log/00000000000000000001/00000000000000000001"

// A repair keeps the identity, and uses the numbers of records again. The old log is still not taken for the new one.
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
	if _, err := Verify(dir); !errors.As(err, new(*DamagedError)) || !strings.Contains(err.Error(), "is not the one") {
		t.Errorf("Verify: %v", err)
	}
}

// After a crash, a new volume reuses the numbers of records that were not durable. These can't stand in for it.
func TestLogFromBeforeCrash(t *testing.T) {
	n := open(t, Config{Dir: t.TempDir(), MarkerDelay: time.Hour})
	restarted := Config{Dir: crashImage(t, n, false), MarkerDelay: time.Hour}
	open(t, restarted)
	put(t, n, "not durable", "v")

	dir := t.TempDir()
	mixed := readImage(t, n.config.Dir)
	mixed[files.MarkerFile] = readImage(t, restarted.Dir)[files.MarkerFile]
	mixed.write(t, dir)
	if _, err := Verify(dir); !strings.Contains(fmt.Sprint(err), "the directory of its log that begins with record") {
		t.Errorf("Verify: %v", err)
	}
}

// All damage that Verify detects can be repaired. The node then serves one of its earlier states.
func TestRepairEveryDamage(t *testing.T) {
	depth.SkipIfShort(t, "it repairs a directory twice for each of its bytes")
	useTmpfs(t)
	for _, snapshotBytes := range []int64{0, 100} {
		t.Run(fmt.Sprint("snapshots after ", snapshotBytes), func(t *testing.T) {
			n := open(t, Config{Dir: t.TempDir(), SnapshotBytes: snapshotBytes})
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
			damages := 0
			damageAll(t, n.config.Dir, snapshotBytes > 0, func(what string, _ bool) {
				if damages++; damages%depth.Count(7, 1) != 0 {
					return
				}
				if _, err := Verify(n.config.Dir); err == nil {
					return
				}
				dir := filepath.Join(t.TempDir(), "data")
				if err := os.CopyFS(dir, os.DirFS(n.config.Dir)); err != nil {
					t.Fatal(err)
				}
				state, reusesRevision := checkRepair(t, what, dir, states)
				if reusesRevision {
					t.Fatalf("%s: a revision is used again", what)
				}
				served[state]++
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

// checkRepair repairs a directory. It returns the index of the earlier state that the node then serves, and whether the
// next write has a revision that one of the states has used.
func checkRepair(t *testing.T, what, dir string, states [][]kv.KeyValue) (state int, reusesRevision bool) {
	t.Helper()
	r, err := PlanRepair(dir)
	if err != nil || r == nil {
		t.Fatalf("%s: %v", what, err)
	}
	if err := errors.Join(r.Apply(), r.Close()); err != nil {
		t.Fatalf("%s: %v", what, err)
	}

	report, err := Verify(dir)
	if err != nil || report.Revision != r.NewRevision || report.Keys != r.Keys {
		t.Fatalf("%s: %+v is planned, and there is %+v, %v", what, r, report, err)
	}
	if _, err := Verify(r.KeptIn); !errors.As(err, new(*DamagedError)) {
		t.Fatalf("%s: the kept files: %v", what, err)
	}

	n := open(t, Config{Dir: dir})
	got := allPairs(t, n)
	put(t, n, "more", "v")
	reusesRevision = slices.ContainsFunc(states[len(states)-1], func(pair kv.KeyValue) bool {
		return pair.ModRevision >= n.Status().Revision
	})
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	for i := range states {
		if reflect.DeepEqual(got, states[i]) {
			return i, reusesRevision
		}
	}
	t.Fatalf("%s: the node serves %v, which it never did before", what, got)
	return 0, false
}

// A repair changes nothing that the damage has spared.
func TestRepairKeepsState(t *testing.T) { synctest.Test(t, testRepairKeepsState) }

func testRepairKeepsState(t *testing.T) {
	config := Config{Dir: t.TempDir(), ElectionTimeout: time.Millisecond}
	readImage(t, fixtureDir).write(t, config.Dir)
	before := open(t, config)
	shortest := kv.LeaseGrantRequest{TTL: 1} // below the default minimum
	if _, err := before.Do(WithFullAccess(t.Context()), shortest); err != nil {
		t.Fatal(err)
	}
	state := stateOf(t, before)
	status := before.Status()
	if err := errors.Join(before.Close(), flipSnapshotByte(config.Dir)); err != nil {
		t.Fatal(err)
	}

	plan, err := PlanRepair(config.Dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(config); !errors.Is(err, ErrLocked) {
		t.Errorf("a start during the repair: %v", err)
	}
	if err := errors.Join(plan.Apply(), plan.Close()); err != nil {
		t.Fatal(err)
	}

	after := open(t, config)
	if stateOf(t, after).Hash() != state.Hash() || after.Identity() != before.Identity() {
		t.Error("the state or the identity has changed")
	}
	if term := after.Status().Term; term <= status.Term {
		t.Errorf("term %d follows term %d", term, status.Term)
	}
}

func flipSnapshotByte(dir string) error {
	names, _ := filepath.Glob(filepath.Join(dir, "snapshot", "*"))
	data, err := os.ReadFile(names[0])
	if err != nil {
		return err
	}
	data[len(data)/2]++
	return os.WriteFile(names[0], data, 0o600)
}

// A file that can't be read may be intact, so it is no reason to roll the store back.
func TestReadErrorIsNotDamage(t *testing.T) {
	expect := func(name, target, want string) {
		dir := t.TempDir()
		readImage(t, fixtureDir).write(t, dir)
		path := filepath.Join(dir, name)
		if err := errors.Join(os.RemoveAll(path), os.Symlink(target, path)); err != nil {
			t.Fatal(err)
		}

		for command, err := range tryCommands(dir) {
			if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "damaged") {
				t.Errorf("%s, with %s leading to %s: %v", command, name, target, err)
			}
		}
	}

	for _, name := range []string{"log", "snapshot"} {
		expect(name, name, syscall.ELOOP.Error())
		expect(name, "/not/mounted", "whose target does not exist")
	}
	for name := range readImage(t, fixtureDir) {
		expect(name, filepath.Base(name), syscall.ELOOP.Error())
		if runtime.GOOS == "linux" && name != "lock" {
			expect(name, "/proc/self/mem", syscall.EIO.Error()) // its beginning fails like a bad sector
		}
	}
}
