package standalone

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"syscall"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// interruption makes one file operation of a command fail.
type interruption struct {
	// step counts from 1. With 0, nothing fails.
	step int
	// takesEffect is set if the operation is done nevertheless. isKill is set if no later one is.
	takesEffect, isKill bool
}

// run runs command on a directory, and returns the number of its operations.
func (x interruption) run(t *testing.T, path string, command func(*files.Offline) error) (steps int) {
	t.Helper()
	dir, err := files.OpenOffline(path, osdisk.Disk{}, func(_ string, do func() error) error {
		steps++
		switch {
		case steps == x.step && x.takesEffect:
			return cmp.Or(do(), error(syscall.EIO))
		case steps == x.step, steps > x.step && x.isKill:
			return syscall.EIO
		}
		return do()
	})
	if err != nil {
		t.Fatal(err)
	}

	var want error
	err = cmp.Or(command(dir), dir.Close())
	if 0 < x.step && x.step <= steps {
		want = syscall.EIO
	}
	if !errors.Is(err, want) || errors.As(err, new(*DamagedError)) {
		t.Fatalf("%+v: the command returns %v, want %v", x, err, want)
	}
	return steps
}

// replacement is a restore or a repair, with what it must achieve.
type replacement struct {
	// setUp prepares the data directory at path, whose parent is empty.
	setUp   func(path string)
	command func(*files.Offline) error
	// old holds the files that must be kept, and want the keys of the new store.
	old  image
	want []kv.KeyValue
}

// interruptEverywhere lets each operation fail in each way, and also kills the attempt after that.
func (r replacement) interruptEverywhere(t *testing.T) {
	path := filepath.Join(t.TempDir(), "parent", "data")
	reset := func() {
		image{}.write(t, filepath.Dir(path))
		r.setUp(path)
	}
	reset()
	steps := interruption{}.run(t, path, r.command)

	served := map[bool]int{}
	// It counts down, so that any stride includes a step after the switch.
	for step := steps; step >= 1; step -= depth.Stride() {
		for _, x := range []interruption{{step, false, false}, {step, true, false}, {step, true, true}} {
			reset()
			x.run(t, path, r.command)
			r.expectOldBytes(t, x, path)
			if hasBegun := step > 1 || x.takesEffect; hasBegun {
				served[r.serve(t, x, path)]++
			}
		}

		for again := 1; again <= steps; again += depth.Count(23, 5) {
			x := interruption{step, true, true}
			reset()
			x.run(t, path, r.command)
			interruption{again, true, true}.run(t, path, r.command)
			interruption{}.run(t, path, r.command)
			if !r.serve(t, x, path) {
				t.Fatalf("%+v, and again at step %d: the directory is refused after a success", x, again)
			}
		}
	}

	if served[true] == 0 || served[false] == 0 {
		t.Errorf("of %d steps, some must come before the switch and some after it: %v", steps, served)
	}
}

// expectOldBytes checks that each old file is somewhere.
func (r replacement) expectOldBytes(t *testing.T, x interruption, path string) {
	t.Helper()
	for name, want := range r.old {
		if !slices.ContainsFunc([]string{".", "restore.swap", "damaged-1"}, func(place string) bool {
			got, err := os.ReadFile(filepath.Join(path, place, name))
			return err == nil && bytes.Equal(got, want)
		}) {
			t.Fatalf("%+v: %s is lost", x, name)
		}
	}
}

// serve reports whether a node starts at once. Otherwise it must do so after the command is repeated. In both cases, it
// must have the new store, and the old one must be kept.
func (r replacement) serve(t *testing.T, x interruption, path string) (atOnce bool) {
	t.Helper()
	n, err := Open(Config{Dir: path})
	atOnce = err == nil
	if errors.Is(err, files.ErrUnfinished) || errors.As(err, new(*DamagedError)) {
		interruption{}.run(t, path, r.command)
		n, err = Open(Config{Dir: path})
	}
	if err != nil {
		t.Fatalf("%+v: %v", x, err)
	}

	got := allPairs(t, n)
	if err := cmp.Or(n.Defragment(t.Context()), n.Close()); err != nil || !reflect.DeepEqual(got, r.want) {
		t.Fatalf("%+v: the node serves %v, want %v (%v)", x, got, r.want, err)
	}
	for name, want := range r.old {
		if got, err := os.ReadFile(filepath.Join(path, "damaged-1", name)); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%+v: %s is not kept (%v)", x, name, err)
		}
	}
	if left, _ := filepath.Glob(filepath.Join(path, "restore.*")); left != nil {
		t.Fatalf("%+v: %v is left", x, left)
	}
	return atOnce
}

// moveBehindLink moves a directory to the relative path target, and leaves a symbolic link in its place.
func moveBehindLink(t *testing.T, path, target string) {
	t.Helper()
	if err := cmp.Or(os.Rename(path, filepath.Join(filepath.Dir(path), target)), os.Symlink(target, path)); err != nil {
		t.Fatal(err)
	}
}

func TestInterruptedRestore(t *testing.T) {
	useTmpfs(t)
	n := open(t, Config{})
	put(t, n, "a", "1")
	r := replacement{want: allPairs(t, n), command: func(dir *files.Offline) error {
		return core.Restore(dir, stateOf(t, n), SafeRestart, rand.Uint64)
	}}

	r.setUp = func(string) {}
	t.Run("absent", r.interruptEverywhere)

	r.setUp = func(path string) {
		image{"lost+found/1": nil}.write(t, path)
		moveBehindLink(t, path, "disk")
	}
	t.Run("link to a volume", r.interruptEverywhere)
}

// Neither the directories that an installer creates nor the spelling of the path hide an unfinished restore.
func TestUnfinishedRestoreIsNoticed(t *testing.T) {
	t.Chdir(t.TempDir())
	image{"elsewhere/deep/file": nil, "data/restore.part/file": nil, "data/log/.keep": nil}.write(t, "root")
	if err := os.Symlink("elsewhere/deep", "root/link"); err != nil {
		t.Fatal(err)
	}
	for command, err := range tryCommands("root/link/../data") {
		if !errors.Is(err, files.ErrUnfinished) {
			t.Errorf("%s: %v", command, err)
		}
	}
}

func TestInterruptedRepair(t *testing.T) {
	useTmpfs(t)
	r := replacement{command: func(dir *files.Offline) error {
		plan, err := core.PlanRepair(dir, rand.Uint64)
		if plan == nil {
			return err
		}
		return plan.Apply()
	}}

	n := open(t, Config{Dir: withSnapshot(t)})
	put(t, n, "saved", "v")
	r.want = allPairs(t, n)
	for i := range 3 {
		put(t, n, fmt.Sprint("lost", i), "v")
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	r.old = readImage(t, n.config.Dir)
	delete(r.old, "lock")
	delete(r.old, files.HistoryFile)
	for name, data := range r.old {
		r.old[name] = bytes.ReplaceAll(data, []byte("lost0"), []byte("XXXXX"))
	}

	r.setUp = func(path string) {
		r.old.write(t, path)
		moveBehindLink(t, filepath.Join(path, "log"), "../fast disk")
		moveBehindLink(t, path, "disk")
	}
	t.Run("through links", r.interruptEverywhere)

	delete(r.old, files.MarkerFile)
	delete(r.old, files.IdentityFile)
	r.setUp = func(path string) { r.old.write(t, path) }
	t.Run("no small files", r.interruptEverywhere)
}
