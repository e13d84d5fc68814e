package server

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/server/internal/files"
)

func export(t *testing.T, n *Node) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := n.Export(t.Context(), &b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestExportAndImport(t *testing.T) {
	old := open(t, Config{})
	put(t, old, "a", "1")
	put(t, old, "a", strings.Repeat("2", 5000))
	grant(t, old, 7)
	want := stateOf(t, old).Hash()
	if _, err := old.Do(t.Context(), old.noSpaceAlarm()); err != nil {
		t.Fatal(err)
	}

	snapshot := export(t, old)

	c := Config{Dir: t.TempDir()}
	n := open(t, c)
	if err := n.Defragment(t.Context()); err != nil { // so that no entry follows the last snapshot
		t.Fatal(err)
	}
	if err := n.Import(bytes.NewReader(snapshot[:len(snapshot)-1])); !errors.Is(err, mvcc.ErrDamaged) {
		t.Errorf("an incomplete snapshot: %v", err)
	}
	if err := n.Import(bytes.NewReader(snapshot)); err != nil || n.Status().Revision != 3 {
		t.Fatalf("%v, at revision %d", err, n.Status().Revision)
	}
	if err := n.Import(bytes.NewReader(snapshot)); !errors.Is(err, ErrNotNew) {
		t.Errorf("a second import: %v", err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if stateOf(t, open(t, c)).Hash() != want {
		t.Error("after a restart, the state is not the exported one without its alarm")
	}

	small := open(t, Config{Limits: Limits{Quota: 1000}})
	if err := small.Import(bytes.NewReader(snapshot)); err == nil || !strings.Contains(err.Error(), "quota") {
		t.Errorf("beyond the quota: %v", err)
	}
	put(t, small, "a", "1")
}

func TestExportNeedsRoot(t *testing.T) {
	n := open(t, Config{})
	for _, r := range []kv.AuthRequest{
		{Action: kv.UserAdd, User: "root", NoPassword: true},
		{Action: kv.UserGrantRole, User: "root", Role: "root"},
		{Action: kv.AuthEnable},
	} {
		if _, err := n.Do(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}

	var b bytes.Buffer
	if err := n.Export(t.Context(), &b); err == nil || b.Len() > 0 {
		t.Errorf("an anonymous caller gets %d bytes and the error %v", b.Len(), err)
	}
	if err := n.Export(WithFullAccess(t.Context()), &b); err != nil || b.Len() == 0 {
		t.Errorf("a caller with full access gets %d bytes and the error %v", b.Len(), err)
	}
}

func TestImportedLeasesExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, n := open(t, Config{}), open(t, Config{})
		if _, err := old.Do(t.Context(), kv.PutRequest{Key: "a", Lease: grant(t, old, 0)}); err != nil {
			t.Fatal(err)
		}
		if err := n.Import(bytes.NewReader(export(t, old))); err != nil {
			t.Fatal(err)
		}

		time.Sleep(999 * time.Second)
		before := count(t, n, "a")
		time.Sleep(2 * time.Second)
		if after := count(t, n, "a"); before != 1 || after != 0 {
			t.Errorf("%d keys before the end of the lease, and %d after it", before, after)
		}
	})
}

// A start never removes a snapshot whose data is not in the log.
func TestSnapshotBeyondLogStays(t *testing.T) {
	dir := t.TempDir()
	if err := open(t, Config{Dir: dir}).Close(); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "snapshot", snapshotName(&raft.Snapshot{Last: raft.Position{Term: 1, Index: 2}}))
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	open(t, Config{Dir: dir})
	if _, err := os.Stat(path); err != nil {
		t.Error(err)
	}
}

// Wherever the disk fails during an import, the next start has all of the snapshot or nothing.
func TestInterruptedImport(t *testing.T) {
	old := open(t, Config{})
	put(t, old, "a", "1")
	put(t, old, "b", "2")

	for limit, finished := int64(1), false; !finished; limit++ {
		disk := newDisk(t)
		n := open(t, Config{Dir: disk.dir, syncMarkerDelay: time.Hour, open: func(dir string) (storage, error) {
			return files.OpenWith(dir, files.Options{Hook: func(_ string, do func() error) error {
				if disk.stepsToFailure.Add(-1) == 0 {
					return errDisk
				}
				return do()
			}})
		}})

		disk.stepsToFailure.Store(limit)
		finished = n.Import(bytes.NewReader(export(t, old))) == nil
		_ = n.Close() // it reports the injected error

		keys := count(t, open(t, Config{Dir: disk.dir}), "")
		snapshots, _ := os.ReadDir(filepath.Join(disk.dir, "snapshot"))
		if keys != 2 && (finished || keys != 0 || len(snapshots) > 0) {
			t.Fatalf("%d keys and the snapshots %v after a failure of step %d", keys, snapshots, limit)
		}
	}
}
