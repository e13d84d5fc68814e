package standalone

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// usersFiles are named like the store's own files, or are in its directories.
var usersFiles = []string{
	"history.json", "history.json.part", "ages.json", "ballast", "lock", "restore.swap/notes",
	"damaged-1/notes", "log/app.log", "log/2027/january", "snapshot/.gitignore", "snapshot/00-baseline.png",
	"snapshot/my-home-page.png", "snapshot/download.part", "snapshot/.AppleDouble/x",
}

// plantFiles writes the user's files, and returns a function that fails the test if one of them has changed.
func plantFiles(t *testing.T, dir string, names ...string) (expectUntouched func()) {
	t.Helper()
	for _, name := range names {
		path := filepath.Join(dir, name)
		err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(`["mine"]`), 0o644))
		if err := errors.Join(err, os.Chmod(path, 0o644)); err != nil {
			t.Fatal(err)
		}
	}

	return func() {
		t.Helper()
		for _, name := range names {
			data, _ := os.ReadFile(filepath.Join(dir, name))
			info, err := os.Stat(filepath.Join(dir, name))
			if err != nil || string(data) != `["mine"]` || info.Mode().Perm()&0o044 != 0o044 {
				t.Errorf("%s has changed: %q, %v, %v", name, data, info, err)
			}
		}
	}
}

func TestUsersFilesAreLeftAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		expectUntouched := plantFiles(t, dir, usersFiles...)
		for _, step := range []struct {
			setting Compaction
			isWhole bool
		}{
			{Compaction{Age: time.Hour}, true}, {Compaction{}, true}, {Compaction{Recent: true}, false},
		} {
			isWhole := useAndClose(t, Config{Dir: dir, Ballast: true, Compaction: step.setting}, func(t *testing.T, n *Node) {
				t.Helper()
				fillHistory(t, n)
				if err := n.Defragment(t.Context()); err != nil {
					t.Fatal(err)
				}
			})
			if isWhole != step.isWhole {
				t.Errorf("with %+v, all history is kept: %t", step.setting, isWhole)
			}
			expectUntouched()
		}
	})
}

func TestFilesAddedLaterAreLeftAlone(t *testing.T) {
	c := Config{Dir: t.TempDir()}
	n := open(t, c)
	expectUntouched := plantFiles(t, c.Dir, "log/00000000000000000001/.DS_Store", "restore.part")
	put(t, n, "k", "v")
	if err := errors.Join(n.Defragment(t.Context()), n.Close()); err != nil {
		t.Fatal(err)
	}
	if count(t, open(t, c), "k") != 1 {
		t.Error("the key is gone")
	}
	expectUntouched()
}

func TestRepairLeavesUsersFilesAlone(t *testing.T) {
	n := open(t, Config{Dir: t.TempDir()})
	put(t, n, "k", "kept")
	put(t, n, "k", "DAMAGED")
	dir := t.TempDir()
	damagedFiles(t, n).write(t, dir)

	inTheWay := plantFiles(t, dir, "restore.part/notes")
	if _, err := PlanRepair(dir); err == nil || !strings.Contains(err.Error(), "restore.part is in the way") {
		t.Errorf("planning the repair: %v", err)
	}
	inTheWay()
	_ = os.RemoveAll(filepath.Join(dir, "restore.part"))

	expectUntouched := plantFiles(t, dir, "history.json", "log/app.log", "snapshot/.AppleDouble/x", "damaged-1/notes")
	plan, err := PlanRepair(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(plan.Apply(), plan.Close()); err != nil {
		t.Fatal(err)
	}
	expectUntouched()
}

func TestWritesStopWhenStoreIsDeleted(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("nobody can remove an open file")
	}
	for name, c := range map[string]struct {
		pattern string
		index   int
		// delay is how long the deletion may go unnoticed.
		delay time.Duration
	}{
		"the whole log":   {"log", 0, 0},
		"the newest file": {"log/*/*", -1, 0},
		"an older file":   {"log/*/*", -2, time.Second},
		"the checkpoint":  {"log/*/*", 0, time.Second},
		"the snapshot":    {"snapshot/*", 0, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				n := open(t, Config{Dir: dir, NoSync: true})
				put(t, n, "k", "v")
				if err := n.Defragment(t.Context()); err != nil {
					t.Fatal(err)
				}
				for range 3 {
					put(t, n, "k", strings.Repeat("x", 700_000))
				}

				paths, _ := filepath.Glob(filepath.Join(dir, c.pattern))
				_ = os.RemoveAll(paths[(c.index+len(paths))%len(paths)])
				time.Sleep(c.delay)
				if _, err := n.Do(t.Context(), kv.PutRequest{Key: "k"}); err == nil {
					t.Error("the write was acknowledged")
				}
				if err := n.Close(); err == nil || !strings.Contains(err.Error(), "was removed or replaced") {
					t.Errorf("the node has stopped with %v", err)
				}
			})
		})
	}
}

// Only the owner can read the data, also in a directory that was copied carelessly.
func TestPermissions(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("there are no permission bits")
	}
	c := Config{Dir: filepath.Join(t.TempDir(), "data")}
	n := open(t, c)
	put(t, n, "a", "1")
	if err := errors.Join(n.Defragment(t.Context()), n.Close()); err != nil {
		t.Fatal(err)
	}
	walkFiles(c.Dir, func(path string, info fs.FileInfo) {
		if info.Mode().Perm()&0o077 != 0 {
			t.Errorf("others have access to %s in a new directory", path)
		}
		_ = os.Chmod(path, info.Mode().Perm()|0o055)
	})

	_ = open(t, c).Close()
	volumes, _ := filepath.Glob(filepath.Join(c.Dir, "log/*"))
	snapshots, _ := filepath.Glob(filepath.Join(c.Dir, "snapshot/*"))
	for _, path := range append(volumes, snapshots[0]) {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("others have access to %s in a copied directory", path)
		}
	}
}
