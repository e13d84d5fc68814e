package simtestutil

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// T is the subset of testing.TB that *rapid.T implements too.
type T interface {
	Fatalf(string, ...any)
	Fatal(...any)
	Errorf(string, ...any)
}

// CheckHistory checks that the history is linearizable and matches the real effects.
func CheckHistory(t T, w *raftsim.World) {
	if v := kvcheck.Check(w.History(), linearize.Options{}); v.Result != linearize.Linearizable {
		t.Errorf("%v", v)
	}
	CheckEffects(t, w)
}

// CheckEffects compares the clients' observations with the real effects.
func CheckEffects(t T, w *raftsim.World) {
	for i := range w.Record().NumOps() {
		op := w.Record().Op(i)
		_, keepAlive := op.Request.(kv.LeaseKeepAliveRequest)
		logged := !kv.ReadOnly(op.Request) && !keepAlive
		switch {
		case op.Outcome == linearize.Refused && op.Effect.Response != nil:
			t.Errorf("operation %d was refused (%v) and applied at index %d", i, op.Err, op.Effect.Index)
		case op.Outcome == linearize.Completed && logged && !op.Effect.Applied:
			t.Errorf("operation %d succeeded but was never applied", i)
		case op.Outcome == linearize.Completed && op.Effect.Applied &&
			fmt.Sprint(op.Response) != fmt.Sprint(op.Effect.Response):
			t.Errorf("operation %d returned %v, and %v was applied", i, op.Response, op.Effect.Response)
		case op.Effect.ReappliedAt != 0:
			t.Errorf("operation %d was applied at index %d and at %d", i, op.Effect.Index, op.Effect.ReappliedAt)
		}
	}
}

// HashAfter returns the hash of the first second of a run.
func HashAfter(t *testing.T, c raftsim.Config) uint64 {
	t.Helper()
	w := NewWorld(t, c)
	w.RunUntil(unit.Second)
	return w.Hash()
}
