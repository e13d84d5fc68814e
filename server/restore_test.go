package server

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/internal/files"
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
	old, dir := open(t, Config{}), filepath.Join(t.TempDir(), "new")
	put(t, old, "a", "1")
	state := stateOf(t, old)
	later := grant(t, old, 0)
	if err := Restore(dir, state, 100); err != nil {
		t.Fatal(err)
	}
	if err := Restore(dir, state, 0); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("a second time: %v", err)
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
	if r, err := Verify(dir); err != nil || r.Revision != 103 || r.Keys != 2 {
		t.Errorf("%+v, %v", r, err)
	}
}

// Wherever a restore ends, a node starts with all of the state or not at all. Only the very first write may be missing.
func TestInterruptedRestore(t *testing.T) {
	old := open(t, Config{})
	put(t, old, "a", "1")
	for limit, finished := 0, false; !finished; limit++ {
		path, steps := t.TempDir(), 0
		dir, err := files.OpenWith(path, files.Options{Hook: func(name string, do func() error) error {
			if steps > 0 || name == "sync name" {
				steps++
			}
			if steps > limit {
				return errors.New("interrupted")
			}
			return do()
		}})
		if err != nil {
			t.Fatal(err)
		}

		finished = errors.Join(restore(dir, stateOf(t, old), 0), dir.Close()) == nil
		n, err := Open(Config{Dir: path})
		if errors.As(err, new(*DamagedError)) && !finished {
			continue
		}
		if err != nil || count(t, n, "a") != 1 {
			t.Fatalf("after %d steps the node lacks its key: %v", limit, err)
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
