package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Whatever bit of a data directory flips, and wherever a file of it ends too early: either everything that was
// acknowledged is there, or the node says what is wrong. Only if it has crashed, and a file ends too early, what was
// written in the last moment before the crash can be missing without a word: it looks like a write that was never done.
func TestEveryDamage(t *testing.T) {
	inMemory(t)
	for _, stop := range []struct {
		name      string
		noteAfter time.Duration
		closed    bool
		// lossy says that the crash came before the note.
		lossy bool
	}{
		{name: "closed", noteAfter: time.Hour, closed: true},
		{name: "crashed", noteAfter: time.Millisecond},
		{name: "crashed at once", noteAfter: time.Hour, lossy: true},
	} {
		t.Run(stop.name, func(t *testing.T) {
			dir := t.TempDir()
			n := open(t, Config{Dir: dir, syncMarkerDelay: stop.noteAfter})
			for _, key := range []string{"a", "b", "c"} {
				put(t, n, key, "value")
			}
			if stop.closed {
				if err := n.Close(); err != nil {
					t.Fatal(err)
				}
			} else {
				dir = crashed(t, n, !stop.lossy)
			}
			refused := 0
			damageAll(t, dir, func(what string, isCut bool) {
				switch r, err := Verify(dir); {
				case errors.As(err, new(*DamagedError)):
					refused++
				case err != nil:
					t.Fatalf("%s: %v", what, err)
				case r.Keys != 3 && (!isCut || !stop.lossy):
					t.Fatalf("%s: %d keys and no error", what, r.Keys)
				}
			})
			if refused == 0 {
				t.Error("no damage was found")
			}
			if got := count(t, open(t, Config{Dir: dir}), ""); got != 3 {
				t.Errorf("the whole directory has %d keys, want 3", got)
			}
		})
	}
}

// inMemory lets a test that syncs very often do it where that costs nothing, if there is a file system in memory.
func inMemory(t *testing.T) {
	if info, err := os.Stat("/dev/shm"); err == nil && info.IsDir() {
		t.Setenv("TMPDIR", "/dev/shm")
	}
}

// crashed returns a copy of a node's directory, as a crash leaves it before or after the note about the last write.
func crashed(t *testing.T, n *Node, noted bool) string {
	t.Helper()
	for noted {
		log, err := recoverLog(n.config.Dir)
		synced, err2 := readSyncMarker(n.config.Dir)
		if err := errors.Join(err, err2); err != nil {
			t.Fatal(err)
		}
		noted = synced < log.Writer.Number()
		time.Sleep(time.Millisecond)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(n.config.Dir)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// damageAll flips a bit of every byte of a directory, one after the other, and cuts each file at every byte.
func damageAll(t *testing.T, dir string, check func(what string, isCut bool)) {
	t.Helper()
	for _, pattern := range []string{"*.json", "log/*/*", "snapshot/*"} {
		files, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			whole, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			try := func(what string, data []byte, isCut bool) {
				if err := os.WriteFile(file, data, 0o600); err != nil {
					t.Fatal(err)
				}
				check(fmt.Sprintf("%s of %s", what, filepath.Base(file)), isCut)
			}
			for i := range whole {
				try(fmt.Sprint("cut at byte ", i), whole[:i], true)
				flipped := []byte(string(whole))
				flipped[i] ^= 1 << (i % 8)
				try(fmt.Sprint("bit flip in byte ", i), flipped, false)
			}
			if err := os.WriteFile(file, whole, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
}
