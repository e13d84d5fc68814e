package standalone

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/frontend"
)

// A client that outlives a wipe, or talks to a copy, must not find its lease ID in use by another client.
func TestLeaseIDsDoNotRepeat(t *testing.T) {
	original := withSnapshot(t)
	dirs := []string{"", "", t.TempDir(), t.TempDir(), t.TempDir()}
	if err := cmp.Or(os.CopyFS(dirs[3], os.DirFS(original)), os.CopyFS(dirs[4], os.DirFS(original))); err != nil {
		t.Fatal(err)
	}

	seen := map[kv.LeaseID]bool{}
	for _, dir := range dirs {
		n := open(t, Config{Dir: dir})
		for range 20 {
			id := do(t, n, kv.LeaseGrantRequest{TTL: 60}).(kv.LeaseGrantResponse).ID
			if seen[id] || id>>48 != frontend.LeaseIDPrefix || kv.LeaseID(float64(id)) == id {
				t.Fatalf("the ID %v is repeated, or unlike etcd's", id)
			}
			seen[id] = true
		}
	}
}

// withSnapshot returns a data directory that has three keys, all of them only in its snapshot.
func withSnapshot(t *testing.T) (dir string) {
	dir = t.TempDir()
	n := open(t, Config{Dir: dir})
	for _, key := range []string{"k1", "k2", "k3"} {
		put(t, n, key, "value")
	}
	if err := cmp.Or(n.Defragment(t.Context()), n.Close()); err != nil {
		t.Fatal(err)
	}
	return dir
}

// expectRepaired checks that dir counts as damaged, and that a repair saves all keys of withSnapshot.
func expectRepaired(t *testing.T, dir string) {
	t.Helper()
	if _, err := Open(Config{Dir: dir}); !errors.As(err, new(*DamagedError)) {
		t.Fatalf("Open returns %v", err)
	}

	plan, err := PlanRepair(dir)
	if err != nil {
		t.Fatal(err)
	}

	if err := cmp.Or(plan.Apply(), plan.Close()); err != nil {
		t.Fatal(err)
	}
	if got := count(t, open(t, Config{Dir: dir}), "k"); got != 3 || plan.Keys != 3 {
		t.Errorf("%d keys are left, and %d were promised", got, plan.Keys)
	}
}

func TestSnapshotWithoutLog(t *testing.T) {
	dir := withSnapshot(t)
	if err := cmp.Or(os.RemoveAll(filepath.Join(dir, "log")), os.Remove(filepath.Join(dir, "synced.json"))); err != nil {
		t.Fatal(err)
	}
	expectRepaired(t, dir)
}

// Like a node, Verify and a repair ignore what follows a snapshot in its file.
func TestExtendedSnapshot(t *testing.T) {
	dir := withSnapshot(t)
	extended := readImage(t, dir)
	names, _ := fs.Glob(os.DirFS(dir), "snapshot/*")
	extended[names[0]] = append(extended[names[0]], '\n')
	extended.write(t, dir)
	if report, err := Verify(dir); err != nil || report.Keys != 3 {
		t.Errorf("Verify: %+v, %v", report, err)
	}

	delete(extended, "synced.json")
	extended.write(t, dir)
	expectRepaired(t, dir)
}

// A browser may be killed while it renames the marker.
func TestMarkerWithTemporaryName(t *testing.T) {
	dir := withSnapshot(t)
	marker := filepath.Join(dir, "synced.json")
	if err := os.Rename(marker, marker+".part"); err != nil {
		t.Fatal(err)
	}
	if got := count(t, open(t, Config{Dir: dir}), "k"); got != 3 {
		t.Errorf("%d keys, want 3", got)
	}
}

func withoutIndex(file []byte) []byte { return file[:bytes.LastIndex(file, []byte("castaway index"))] }

func TestDamagedSnapshot(t *testing.T) {
	damage := func(change func(data []byte)) (dir string) {
		dir = withSnapshot(t)
		paths, _ := filepath.Glob(filepath.Join(dir, "snapshot", "*"))
		data, _ := os.ReadFile(paths[0])
		change(withoutIndex(data))
		if err := os.WriteFile(paths[0], data, 0o600); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	expectRepaired(t, damage(func(data []byte) { data[0] ^= 1 }))
	expectRepaired(t, damage(func(data []byte) { data[len(data)/2] ^= 0xa5 }))
	expectRepaired(t, damage(func(data []byte) { data[len(data)-1] ^= 0x80 }))

	plan, err := PlanRepair(damage(func(data []byte) { data[0], data[9] = ^data[0], ^data[9] }))
	if err != nil || !plan.SavesNothing || plan.CorrectsByte || plan.Close() != nil {
		t.Errorf("with two damaged bytes: %+v, %v", plan, err)
	}
}

// Only the checksum of the whole file reveals an intact snapshot of another store. One CPU or two, it is checked.
func TestSnapshotOfAnotherStore(t *testing.T) {
	other := open(t, Config{})
	for _, key := range []string{"k1", "k2", "k3"} {
		put(t, other, key, "other")
	}

	dir := withSnapshot(t)
	paths, _ := filepath.Glob(filepath.Join(dir, "snapshot", "*"))
	original, _ := os.ReadFile(paths[0])
	var sameSize bytes.Buffer
	state := stateOf(t, other)
	state.HistorySetting = "" // as in a data directory
	if err := cmp.Or(state.Save(&sameSize), os.WriteFile(paths[0], sameSize.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	if sameSize.Len() != len(withoutIndex(original)) {
		t.Fatal("the size alone reveals it")
	}

	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, cpus := range []int{1, 2} {
		runtime.GOMAXPROCS(cpus)
		if _, err := Open(Config{Dir: dir}); !errors.As(err, new(*DamagedError)) {
			t.Errorf("with %d CPUs: %v", cpus, err)
		}
	}

	plan, err := PlanRepair(dir)
	if err != nil || plan.Salvage != nil || plan.Close() != nil {
		t.Errorf("a repair offers the other store's keys: %+v, %v", plan, err)
	}
}
