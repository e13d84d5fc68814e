package standalone

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// After any bit flip or truncation in a data directory, either all acknowledged data is present or the damage is
// reported. The one exception is a truncation of the last writes before a crash, which looks like a torn write.
func TestEveryDamage(t *testing.T) {
	useTmpfs(t)
	for _, stop := range []struct {
		name        string
		markerDelay time.Duration
		closed      bool
		hasSnapshot bool
		// lossy means that the node crashed before it updated the sync marker.
		lossy bool
	}{
		{name: "closed", markerDelay: time.Hour, closed: true},
		{name: "closed with a snapshot", markerDelay: time.Hour, closed: true, hasSnapshot: true},
		{name: "crashed", markerDelay: time.Millisecond},
		{name: "crashed at once", markerDelay: time.Hour, lossy: true},
	} {
		t.Run(stop.name, func(t *testing.T) {
			dir := t.TempDir()
			n := open(t, Config{Dir: dir, MarkerDelay: stop.markerDelay})
			for _, key := range []string{"a", "b", "c"} {
				put(t, n, key, "value")
			}

			if stop.hasSnapshot {
				if err := n.Defragment(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			if stop.closed {
				if err := n.Close(); err != nil {
					t.Fatal(err)
				}
			} else {
				dir = crashImage(t, n, !stop.lossy)
			}

			refused := 0
			damageAll(t, dir, stop.hasSnapshot, func(what string, truncated bool) {
				switch r, err := Verify(dir); {
				case errors.As(err, new(*DamagedError)):
					refused++
				case err != nil:
					t.Fatalf("%s: %v", what, err)
				case r.Keys != 3 && (!truncated || !stop.lossy):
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

// useTmpfs puts temporary directories on an in-memory file system, if there is one, to make syncs cheap.
func useTmpfs(t *testing.T) {
	if info, err := os.Stat("/dev/shm"); err == nil && info.IsDir() {
		t.Setenv("TMPDIR", "/dev/shm")
	}
}

// crashImage returns a copy of a running node's directory, taken before or after the sync marker is updated.
func crashImage(t *testing.T, n *Node, noted bool) string {
	t.Helper()
	for noted {
		log, err := recoverLog(n.config.Dir)
		data, err2 := os.ReadFile(filepath.Join(n.config.Dir, files.MarkerFile))
		var marker files.Marker
		if err := errors.Join(err, err2, json.Unmarshal(data, &marker)); err != nil {
			t.Fatal(err)
		}
		noted = marker.Record < log.Writer.Number()
		time.Sleep(time.Millisecond)
	}

	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(n.config.Dir)); err != nil {
		t.Fatal(err)
	}

	paths, err := filepath.Glob(filepath.Join(dir, logFiles))
	for _, path := range paths { // two sectors of the allocated zeros stand for all of them
		data, readErr := os.ReadFile(path)
		err = errors.Join(err, readErr, os.Truncate(path, writtenBytes(data)+1024))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// damageAll flips a bit of every byte of a directory, one after the other, and truncates each file at every byte.
func damageAll(t *testing.T, dir string, hasSnapshot bool, check func(what string, truncated bool)) {
	t.Helper()
	patterns := []string{"*.json", "log/*/*"}
	if hasSnapshot {
		patterns = append(patterns, "snapshot/*")
	}

	for _, pattern := range patterns {
		paths, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil || len(paths) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}

		for _, file := range paths {
			whole, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}

			try := func(what string, data []byte, truncated bool) {
				if err := os.WriteFile(file, data, 0o600); err != nil {
					t.Fatal(err)
				}
				check(fmt.Sprintf("%s of %s", what, filepath.Base(file)), truncated)
			}

			for i := 0; i < len(whole); i += depth.Stride() {
				try(fmt.Sprint("truncated at byte ", i), whole[:i], true)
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
