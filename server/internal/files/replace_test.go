package files

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The tests of package server kill Replace at each step. To survive a power loss too, it must sync between the steps
// that depend on each other.
func TestReplaceSyncsInOrder(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.MkdirAll("parent/data/log", DirMode); err != nil {
		t.Fatal(err)
	}

	var got strings.Builder
	dir, err := OpenOffline("parent/data", syncRecorder{RealDisk, &got}, func(name string, do func() error) error {
		if name != "sync" {
			got.WriteString(name + "; ")
		}
		return do()
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := cmp.Or(dir.Replace(func(*Dir) error { return nil }), dir.Close()); err != nil {
		t.Fatal(err)
	}

	const want = "make; sync parent; sync .; sync data; " + // restore.part, and any directory that was made for it
		"remove; sync restore.part; sync new; sync snapshot; " + // the new store
		"rename; sync data; " + // the switch
		"rename; sync restore.swap; sync data; " + // the old log moves out
		"rename; rename; sync data; sync new; " + // the new log and snapshots move in
		"remove; rename; sync data; " // damaged-1
	if got.String() != want {
		t.Errorf("the steps are\n%s\nwant\n%s", &got, want)
	}
}

// syncRecorder notes which directories are synced.
type syncRecorder struct {
	OfflineDisk
	steps *strings.Builder
}

func (r syncRecorder) SyncDir(path string) error {
	r.steps.WriteString("sync " + filepath.Base(path) + "; ")
	return nil
}
