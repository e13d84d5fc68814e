package standalone

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/blocks"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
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
	if _, err := old.Do(t.Context(), kv.AlarmRequest{Action: kv.RaiseAlarm, Member: old.Identity().Member, Alarm: kv.NoSpace}); err != nil {
		t.Fatal(err)
	}

	snapshot := export(t, old)

	c := Config{Dir: t.TempDir()}
	n := open(t, c)
	if err := n.Defragment(t.Context()); err != nil { // so that no entry follows the last snapshot
		t.Fatal(err)
	}
	if err := n.Import(t.Context(), bytes.NewReader(snapshot[:len(snapshot)-1]), core.CopyExactly); !errors.Is(err, mvcc.ErrDamaged) {
		t.Errorf("an incomplete snapshot: %v", err)
	}
	if err := n.Import(t.Context(), bytes.NewReader(bytes.Repeat(snapshot, 2)), core.CopyExactly); !errors.Is(err, mvcc.ErrDamaged) {
		t.Errorf("two snapshots in one file: %v", err)
	}
	if err := n.Import(t.Context(), bytes.NewReader(snapshot), core.CopyExactly); err != nil || n.Status().Revision != 3 {
		t.Fatalf("%v, at revision %d", err, n.Status().Revision)
	}
	if err := n.Import(t.Context(), bytes.NewReader(snapshot), core.CopyExactly); !errors.Is(err, ErrNotNew) {
		t.Errorf("a second import: %v", err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if stateOf(t, open(t, c)).Hash() != want {
		t.Error("after a restart, the state is not the exported one without its alarm")
	}

	small := open(t, Config{Limits: Limits{Quota: 1000}})
	if err := small.Import(t.Context(), bytes.NewReader(snapshot), core.CopyExactly); err == nil || !strings.Contains(err.Error(), "quota") {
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
	if err := open(t, Config{}).Import(t.Context(), &b, core.CopyExactly); err == nil || !strings.Contains(err.Error(), "lock you out") {
		t.Errorf("an anonymous caller imports it: %v", err)
	}
}

// exportOf returns an export with correct checksums and any contents in its two parts.
func exportOf(metadata, store []byte) []byte {
	var file bytes.Buffer
	for i, contents := range [][]byte{metadata, store} {
		w := blocks.NewWriter(&file, []string{"castaway machine", "castaway store"}[i], byte(2-i))
		for len(contents) > 0 {
			number, n := binary.Uvarint(contents)
			w.Uvarint(number)
			contents = contents[max(n, 1):]
		}
		_ = w.Close() // a buffer can't fail
	}
	return file.Bytes()
}

// numbers encodes the contents of a part of an export. A short ASCII string is its length and its letters.
func numbers(list ...uint64) (contents []byte) {
	for _, number := range list {
		contents = binary.AppendUvarint(contents, number)
	}
	return contents
}

// What Import and Restore accept survives writes, a snapshot and a restart.
func FuzzImport(f *testing.F) {
	emptyStore := numbers(1, 0, 0, 0, 0)
	noMetadata := numbers(0, 0, 0)
	f.Add(noMetadata, emptyStore)
	// A lease and an alarm. The key a was put before the compaction at revision 3, b at it, and a again after it.
	f.Add(numbers(1, 7, 3600, 1, 1, uint64(kv.Corrupt), 0),
		numbers(4, 4, 1, 1, 'a', 1, 'v', 2, 2, 1, 7, 0, 1, 1, 'b', 0, 3, 3, 1, 0, 0, 4, 2, 1, 'a', 0, 7, 0))
	for _, revision := range []uint64{maxImportedRevision, 1 << 53, math.MaxInt64 - 1} {
		f.Add(noMetadata, numbers(revision, revision+1, 0, 0, 0))
		// Authentication is enabled at that revision, with the user root.
		f.Add(numbers(0, 0, 0, 1, revision+1, 1, 4, 'r', 'o', 'o', 't', 0, 1, 1, 1, 4, 'r', 'o', 'o', 't', 0), emptyStore)
	}

	f.Fuzz(func(t *testing.T, metadata, store []byte) {
		file := exportOf(metadata, store)
		state := machine.New(machine.DefaultConfig(0))
		if state.Restore(bytes.NewReader(file)) != nil {
			return
		}

		useTmpfs(t)
		restored := t.TempDir()
		restoreErr := Restore(restored, state, 0)
		n := open(t, Config{Dir: t.TempDir()})
		if err := n.Import(WithFullAccess(t.Context()), bytes.NewReader(file), core.CopyExactly); err != nil || restoreErr != nil {
			if !errors.Is(err, ErrRevisionTooHigh) || !errors.Is(restoreErr, ErrRevisionTooHigh) {
				t.Fatalf("Import: %v; Restore: %v", err, restoreErr)
			}
			return
		}
		checkUsable(t, n)
		checkUsable(t, open(t, Config{Dir: restored}))
	})
}

// checkUsable changes all parts of a node's state, and compares that with the state after a snapshot and a restart.
func checkUsable(t *testing.T, n *Node) {
	t.Helper()
	ctx := WithFullAccess(t.Context())
	requests := []kv.Request{kv.PutRequest{Key: "new"}, kv.AuthRequest{Action: kv.RoleAdd, Role: "role of checkUsable"}}
	state := stateOf(t, n)
	for pair := range state.Store().All() {
		requests = append(requests, kv.PutRequest{Key: pair.Key})
	}
	for id := range state.Leases().All() { // or else they might expire at any moment
		requests = append(requests, kv.LeaseRevokeRequest{ID: id})
	}
	for _, r := range requests {
		if _, err := n.Do(ctx, r); err != nil && !errors.Is(err, kv.ErrLeaseNotFound) {
			t.Fatalf("%v: %v", r, err)
		}
	}

	want := stateOf(t, n).Hash()
	if err := cmp.Or(n.Defragment(ctx), n.Close()); err != nil {
		t.Fatal(err)
	}
	if report, err := Verify(n.config.Dir); err != nil || report.Revision >= 1<<53 {
		t.Fatalf("%+v, %v", report, err)
	}
	if stateOf(t, open(t, n.config)).Hash() != want {
		t.Error("after a restart, the state is another one")
	}
}

// Wherever the disk fails during an import, the next start has all of the snapshot or nothing.
func TestInterruptedImport(t *testing.T) {
	old := open(t, Config{})
	put(t, old, "a", "1")
	put(t, old, "b", "2")

	for limit, finished := int64(1), false; !finished; limit++ {
		path := t.TempDir()
		var stepsToFailure atomic.Int64
		n := open(t, Config{Dir: path, MarkerDelay: time.Hour, open: func(dir string) (storage, error) {
			return files.OpenWith(dir, files.Options{Disk: osdisk.Disk{}, Hook: func(_ string, do func() error) error {
				if stepsToFailure.Add(-1) == 0 {
					return errDisk
				}
				return do()
			}})
		}})

		stepsToFailure.Store(limit)
		finished = n.Import(t.Context(), bytes.NewReader(export(t, old)), core.CopyExactly) == nil
		_ = n.Close() // it reports the injected error

		keys := count(t, open(t, Config{Dir: path}), "")
		snapshots, _ := os.ReadDir(filepath.Join(path, "snapshot"))
		if keys != 2 && (finished || keys != 0 || len(snapshots) > 0) {
			t.Fatalf("%d keys and the snapshots %v after a failure of step %d", keys, snapshots, limit)
		}
	}
}
