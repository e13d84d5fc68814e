package raftsim_test

import (
	"errors"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A naive client library retries every request without a response. That is the bug
// retry-without-session.
func retryAlways(kv.Request, linearize.Outcome) bool { return true }

// lostResponseConfig returns a run in which the response to the only request is lost, because the leader
// crashes when the followers have the entry. The next leader commits it.
func lostResponseConfig(r kv.Request) Config {
	c := DefaultConfig(3)
	c.Network.Latency.Range = unit.Range{Min: 20 * unit.Millisecond, Max: 20 * unit.Millisecond}
	c.Disk.Sync = unit.Range{Min: unit.Millisecond, Max: unit.Millisecond}
	c.Clients = []Client{{Name: "a", Timeout: 5 * unit.Second, Retries: 100, Endpoint: action.Leader, Workload: &script{
		steps: []func(*Turn) (kv.Request, bool){scriptStep(r, unit.Second, trace.Claim{})},
	}}}
	// 20 ms to the leader, 20 ms to the followers, and a little for the disks.
	c.Schedule = []action.Scheduled{{At: 1050 * unit.Millisecond, Action: action.Crash{Member: action.Leader}}, {At: 3 * unit.Second, Action: action.Restart{}}}
	return c
}

func TestRetryRule(t *testing.T) {
	increment := kv.TxnRequest{Success: []kv.Request{kv.RangeRequest{Key: "n"}, kv.PutRequest{Key: "n", Value: "x"}}}
	c := lostResponseConfig(increment)
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(10 * unit.Second)
	if op := w.Record().Op(0); op.Outcome != linearize.Unknown || op.Retries != 0 || !op.Effect.Applied || op.Effect.ReappliedAt != 0 {
		t.Errorf("a write without a response: %+v", op)
	}
	simtestutil.CheckHistory(t, w)

	c.Rules.Client.MayRetry = retryAlways
	w = simtestutil.NewWorld(t, c)
	w.RunUntil(10 * unit.Second)
	op := w.Record().Op(0)
	if op.Outcome != linearize.Completed || op.Retries == 0 || op.Effect.ReappliedAt <= op.Effect.Index {
		t.Fatalf("retried by a naive client: %+v", op)
	}
	if v := kvcheck.Check(w.History(), linearize.Options{}); v.Result != linearize.Violation {
		t.Errorf("the write was applied twice, but the verdict is %v", v)
	}

	w = simtestutil.NewWorld(t, lostResponseConfig(kv.Get("k")))
	w.RunUntil(10 * unit.Second)
	if op := w.Record().Op(0); w.Record().NumOps() != 1 || op.Outcome != linearize.Completed || op.Retries == 0 {
		t.Errorf("a read without a response: %+v", op)
	}
}

// Each attempt has its own timeout, and after the last one the outcome is final.
func TestRetriesEnd(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "a", Timeout: 100 * unit.Millisecond, Retries: 3, Endpoint: 1, Workload: repeatRequest(kv.Get("k"))}}
	c.Schedule = []action.Scheduled{{At: unit.Second, Action: action.Partition{A: []action.Target{1}}}}
	w := simtestutil.NewWorld(t, c)
	retried := 0
	for w.Now() < 3*unit.Second {
		w.Step()
		for _, e := range w.Events() {
			if e.Kind == trace.OpRetried {
				retried++
				if e.Cause == trace.NoCause && e.Err == nil {
					t.Error("the retry has neither a cause nor an error")
				}
			}
		}
	}

	op := w.Record().Op(w.Record().NumOps() - 2)
	if took := op.Returned - op.Called; op.Outcome == linearize.Completed || op.Retries != 3 || took > 4*100*unit.Millisecond+Backoff(0)+Backoff(1)+Backoff(2) {
		t.Errorf("after %d ns: %+v", took, op)
	}
	if retried < 9 {
		t.Errorf("%d retries", retried)
	}
}

// A request that the store refuses is not retried.
func TestStoreErrorsAreNotRetried(t *testing.T) {
	c := DefaultConfig(1)
	r := kv.PutRequest{Key: "k", IgnoreValue: true}
	c.Clients = []Client{{Name: "a", Timeout: unit.Second, Retries: 5, Workload: &script{
		steps: []func(*Turn) (kv.Request, bool){scriptStep(r, unit.Second, trace.Claim{})},
	}}}
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(5 * unit.Second)
	if op := w.Record().Op(0); op.Outcome != linearize.Refused || op.Retries != 0 || !errors.Is(op.Err, kv.ErrKeyNotFound) {
		t.Errorf("%+v", op)
	}
}
