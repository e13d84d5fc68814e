package raftsim

import (
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A leader must have all entries that were committed in earlier terms. That is not required of
// a leader of an old term whose votes arrive late, because it can't commit anything.
func TestLateLeader(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "a", Timeout: unit.Second, Workload: &putter{key: "k"}}}
	w := newWorld(t, c)
	w.RunUntil(unit.Second)
	committed := w.checks.term
	if w.checks.committed() < 10 || committed == 0 {
		t.Fatalf("up to index %d is committed in term %d", w.checks.committed(), committed)
	}
	w.checks.chains[0].digests.Truncate(5)
	for _, step := range []struct {
		term raft.Term
		want string
	}{
		{committed - 1, ""},
		{committed, ""},
		{committed + 1, "LeaderCompleteness"},
	} {
		w.checkComplete(&host{id: 1, term: step.term})
		got := ""
		if v := w.Violation(); v != nil {
			got = v.Property
		}
		if got != step.want {
			t.Errorf("S1 leads term %d with a short log; committed in term %d: %q, want %q", step.term, committed, got, step.want)
		}
	}
}
