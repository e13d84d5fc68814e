package raftsim_test

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// whyNotConverged returns why the cluster has not converged yet, or "" if it has a leader, all members are equal, and
// all clients have finished.
func whyNotConverged(w *World) string {
	leader := w.Leader()
	if leader == 0 {
		return "there is no leader"
	}

	for i := range w.Config().Clients {
		if w.Inspector().Client(i).Op >= 0 || w.Workload(i) != nil {
			return fmt.Sprintf("client %s is not done", w.Config().Clients[i].Name)
		}
	}

	last := w.Member(leader).Last
	// Without a no-op, the end of the log may stay uncommitted until there is another request. Until then, nothing
	// replaces the entries that a follower has beyond it either (§5.3).
	mayCommit := last.Term == w.Member(leader).Term
	for _, id := range w.MemberIDs() {
		m := w.Member(id)
		hasLog := m.Last == last || (!mayCommit && m.Last.Index > last.Index)
		if !m.Up || !hasLog || m.Durable != m.Last.Index || (mayCommit && m.Applied != last.Index) {
			return fmt.Sprintf("%s is not up to date: %v", raft.Name(m.ID), m.State)
		}
		if mayCommit && w.Store(m.ID).Hash() != w.Store(leader).Hash() {
			return fmt.Sprintf("%s has another store than %s", raft.Name(m.ID), raft.Name(leader))
		}
	}
	return ""
}

// checkHistory checks that the history is linearizable and matches the real effects.
func checkHistory(t testingT, w *World) {
	if v := kvcheck.Check(w.History(), linearize.Options{}); v.Result != linearize.Linearizable {
		t.Errorf("%v", v)
	}
	checkEffects(t, w)
}

// checkEffects compares the clients' observations with the real effects.
func checkEffects(t testingT, w *World) {
	for i := range w.Record().NumOps() {
		op := w.Record().Op(i)
		_, keepAlive := op.Request.(kv.LeaseKeepAliveRequest)
		logged := !kv.ReadOnly(op.Request) && !keepAlive
		switch {
		case op.Outcome == linearize.Refused && op.Effect.Response != nil:
			t.Errorf("operation %d was refused (%v) and applied at index %d", i, op.Err, op.Effect.Index)
		case op.Outcome == linearize.Completed && logged && !op.Effect.Applied:
			t.Errorf("operation %d succeeded but was never applied", i)
		case op.Outcome == linearize.Completed && op.Effect.Applied && fmt.Sprint(op.Response) != fmt.Sprint(op.Effect.Response):
			t.Errorf("operation %d returned %v, and %v was applied", i, op.Response, op.Effect.Response)
		case op.Effect.ReappliedAt != 0:
			t.Errorf("operation %d was applied at index %d and at %d", i, op.Effect.Index, op.Effect.ReappliedAt)
		}
	}
}

// hashAfter returns the hash of the first second of a run.
func hashAfter(t *testing.T, c Config) uint64 {
	t.Helper()
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(unit.Second)
	return w.Hash()
}

// testingT is the subset of testing.TB that *rapid.T implements too.
type testingT interface {
	Fatalf(string, ...any)
	Fatal(...any)
	Errorf(string, ...any)
}
