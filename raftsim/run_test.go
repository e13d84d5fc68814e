package raftsim_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

func TestDoRejectsInvalidActions(t *testing.T) {
	w := simtestutil.NewWorld(t, raftsim.DefaultConfig(3))
	for _, a := range []action.Action{nil, (*action.Crash)(nil), action.Crash{}, action.Crash{Member: 4}, action.Invoke{Client: "nobody", Member: 1}, action.Invoke{Client: "nobody", Member: 1, Request: kv.PutRequest{Key: "k"}}} {
		if err := w.Do(a); err == nil || w.Now() != 0 {
			t.Errorf("%v: %v at %d", a, err, w.Now())
		}
	}
	if _, err := w.Send("nobody", 1, kv.PutRequest{Key: "k"}); err == nil {
		t.Error("Send accepted an unknown client")
	}

	c := raftsim.DefaultConfig(3)
	c.Clients = []raftsim.Client{{Name: "ann", Manual: true, Timeout: unit.Second}}
	if _, err := simtestutil.NewWorld(t, c).Send("ann", 1, nil); err == nil || err.Error() != "raftsim: client ann: the request is missing" {
		t.Error(err)
	}
	if _, err := simtestutil.NewWorld(t, c).Send("ann", 1, kv.LeaseCheckpointRequest{}); err == nil {
		t.Error("a client has sent a lease checkpoint")
	}
}

// Send returns a response, a definite error or ErrUnknownOutcome.
func TestSend(t *testing.T) {
	c := raftsim.DefaultConfig(3)
	c.Clients = []raftsim.Client{{Name: "ann", Manual: true, Timeout: 200 * unit.Millisecond}}
	w := simtestutil.NewWorld(t, c)
	if w.RunWhile(func(w *raftsim.World) bool { return w.Leader() == 0 }, 10*unit.Second) {
		t.Fatal("there is no leader")
	}
	if r, err := w.Send("ann", action.Leader, kv.PutRequest{Key: "k", Value: "v"}); err != nil || r.At() != 2 {
		t.Errorf("%v, %v", r, err)
	}
	if r, err := w.Send("ann", 2, kv.RangeRequest{Key: "k", Revision: 7}); r != nil || !errors.Is(err, kv.ErrFutureRevision) {
		t.Errorf("%v, %v", r, err)
	}
	if err := w.Do(action.Partition{A: []action.Target{action.Leader}}); err != nil {
		t.Fatal(err)
	}
	if r, err := w.Send("ann", action.Target(w.Leader()), kv.PutRequest{Key: "k", Value: "w"}); r != nil || !errors.Is(err, raftsim.ErrUnknownOutcome) {
		t.Errorf("%v, %v", r, err)
	}
	if err := w.Do(action.PauseClient{Client: "ann", For: unit.Second}); err != nil {
		t.Fatal(err)
	}
	if r, err := w.Send("ann", action.Leader, kv.RangeRequest{Key: "k"}); r == nil || err != nil || w.Now() < unit.Second {
		t.Errorf("%v, %v at %d", r, err, w.Now())
	}
	if v := check.Run(w); v.Err() != nil || v.Operations() != 3 || v.Store.Refused != 1 {
		t.Errorf("%+v", v)
	}
}

// All methods report that a run has ended.
func TestAfterViolation(t *testing.T) {
	c := accumulatorConfig(&simtestutil.Accumulator{Poison: 30})
	c.Clients = append(c.Clients, raftsim.Client{Name: "ann", Manual: true, Timeout: unit.Second})
	w := simtestutil.NewWorld(t, c)
	if !w.RunWhile(func(*raftsim.World) bool { return true }, 10*unit.Second) || w.Violation() == nil {
		t.Fatal("it did not end", w.Now(), w.Violation(), w.Record().NumOps())
	}
	if _, err := w.Send("ann", 1, kv.PutRequest{Key: "k"}); !errors.Is(err, raftsim.ErrRunEnded) {
		t.Error(err)
	}
	if err := w.Do(action.Heal{}); !errors.Is(err, raftsim.ErrRunEnded) {
		t.Error(err)
	}

	v := check.Run(w)
	if v.Result != linearize.Violation || v.Violation == nil || v.Err() == nil || !strings.Contains(v.String(), "can't add 30") {
		t.Error(v)
	}
}

func TestBurstAtAFollower(t *testing.T) {
	for seed := range uint64(12) {
		c := raftsim.DefaultConfig(3)
		c.Seed = seed
		c.Network.Duplicate = 10 * unit.Percent
		c.Snapshots.Every, c.Snapshots.Keep = 100, 10 // the follower lags by more than that
		w := runBursts(t, c, 256, 7*unit.Second, kv.PutRequest{Key: "k"})
		if err := check.Run(w).Err(); err != nil || w.CommittedStore().Revision() != 1+3*256 {
			t.Fatalf("seed %d: revision %d: %v", seed, w.CommittedStore().Revision(), err)
		}
		for i, op := range w.History() {
			if op.Outcome != linearize.Completed {
				t.Fatalf("seed %d: operation %d is %v", seed, i, op.Outcome)
			}
		}
	}
}
