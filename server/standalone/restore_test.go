package standalone

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

func stateOf(t *testing.T, n *Node) *machine.Machine {
	t.Helper()
	m, err := n.State(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func grant(t *testing.T, n *Node, id kv.LeaseID) kv.LeaseID {
	t.Helper()
	resp, err := n.Do(t.Context(), kv.LeaseGrantRequest{ID: id, TTL: 1000})
	if err != nil {
		t.Fatal(err)
	}
	return resp.(kv.LeaseGrantResponse).ID
}

func TestRestore(t *testing.T) {
	old := open(t, Config{})
	dir := filepath.Join(t.TempDir(), "new")
	put(t, old, "a", "1")
	state := stateOf(t, old)
	later := grant(t, old, 0)
	for range 2 {
		if err := Restore(dir, state.Clone(), 100); err != nil {
			t.Fatal(err)
		}
	}
	if err := Restore(dir, state.Clone(), 0); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("with another state: %v", err)
	}

	n := open(t, Config{Dir: dir})
	if s := n.Status(); s.Revision != 102 || s.Compacted != 102 {
		t.Errorf("%+v, want revision 102 and a compaction there", s)
	}

	for range 3 {
		if grant(t, n, 0) == later {
			t.Error("a new lease has the ID of one that a client may still hold")
		}
	}

	put(t, n, "b", "2")
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if err := Restore(dir, state, 100); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("after a node has used it: %v", err)
	}
	if r, err := Verify(dir); err != nil || r.Revision != 103 || r.Keys != 2 {
		t.Errorf("%+v, %v", r, err)
	}
}
