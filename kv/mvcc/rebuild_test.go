package mvcc

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
)

func rebuild(history []Change, compacted kv.Revision) (*Store, error) {
	return Rebuild(func(yield func(Change, error) bool) {
		for _, c := range history {
			if !yield(c, nil) {
				return
			}
		}
	}, compacted)
}

// checkRebuild checks that a history gives a certain store.
func checkRebuild(t rapid.TB, want *Store, history []Change) {
	t.Helper()
	got, err := rebuild(history, want.Compacted())
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(save(t, got), save(t, want)) || got.Size() != want.Size() {
		t.Fatalf("rebuilt from %v\ngot  %q\nwant %q", history, save(t, got), save(t, want))
	}
}

// etcd compacts in the background, from the oldest version on. A snapshot can catch it at any point.
func TestRebuildDuringCompaction(t *testing.T) {
	for r := sampleStore(t).Compacted() + 1; r <= sampleStore(t).Revision(); r++ {
		s := sampleStore(t)
		history := slices.Collect(s.Versions())
		mustApply(t, s, kv.CompactRequest{Revision: r})
		kept := slices.Collect(s.Versions())
		for {
			checkRebuild(t, s, history)
			i := slices.IndexFunc(history, func(c Change) bool { return !slices.Contains(kept, c) })
			if i < 0 {
				break
			}
			history = slices.Delete(history, i, i+1)
		}
	}
}

func TestImpossibleHistories(t *testing.T) {
	change := func(key string, create, mod kv.Revision, sub, version int64) Change {
		return Change{kv.KeyValue{Key: key, CreateRevision: create, ModRevision: mod, Version: version}, sub}
	}
	for second, want := range map[Change]string{
		change("", 3, 3, 0, 1):  "the key is empty",
		change("b", 2, 2, 0, 1): "out of order",
		change("b", 4, 3, 0, 1): "version 1 and create revision 4",
		change("b", 4, 4, 0, 1): "a change before it is missing",
		change("b", 3, 3, 1, 1): "a change before it is missing",
		change("b", 2, 2, 2, 1): "a change before it is missing",
		change("b", 0, 3, 0, 0): "deletes a key that does not exist",
		change("a", 2, 2, 1, 1): "a second put",
		change("a", 2, 3, 0, 3): "version 3 and create revision 2",
		change("a", 3, 3, 0, 1): "expected 2 and 2",
	} {
		if _, err := rebuild([]Change{change("a", 2, 2, 0, 1), second}, -1); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%#v: %v, want %q", second, err, want)
		}
	}
}

// Without sub-revisions in its snapshot, a store still gives each version a position of its own.
func TestSnapshotWithoutSubRevisions(t *testing.T) {
	saved, err := os.ReadFile("testdata/sample-without-sub.snapshot")
	if err != nil {
		t.Fatal(err)
	}
	s, err := Restore(bytes.NewReader(saved))
	if err != nil {
		t.Fatal(err)
	}
	checkRebuild(t, sampleStore(t), slices.Collect(s.Versions()))
}
