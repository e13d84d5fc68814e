package raftsim

import (
	"testing"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/disk"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A log that was trimmed too early is found when its member restarts, though the cluster could do without that member.
func TestSyncedIsKept(t *testing.T) {
	c := DefaultConfig(3)
	c.Snapshots = Snapshots{Every: 10, Keep: 2, Chunk: 1000}
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: unit.Second}}
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	w.Run(2 * unit.Second)
	h := w.host(1)
	files := h.storage.List(disk.LogDir)
	if len(files) == 0 {
		t.Fatal("there is no log")
	}
	h.storage.Remove(files[len(files)-1]) // as by a slip in the trimming
	h.storage.BeginSync("")
	h.storage.EndSync("")
	for _, a := range []action.Action{action.Crash{Member: 1}, action.Restart{Member: 1}} {
		if err := w.Do(a); err != nil {
			t.Fatal(err)
		}
	}
	if v := w.Violation(); v == nil || v.Property != "SyncedIsKept" {
		t.Errorf("the violation is %v", v)
	}
}
