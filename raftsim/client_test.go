package raftsim_test

import (
	"fmt"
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

// shortTimeoutConfig returns a run whose client times out before most responses can arrive.
func shortTimeoutConfig() Config {
	c := DefaultConfig(1)
	c.Network.Latency.Range = unit.Range{Min: unit.Millisecond, Max: 100 * unit.Millisecond}
	c.Clients = []Client{{Name: "you", Timeout: 10 * unit.Millisecond, Manual: true}}
	for i := range 50 {
		put := kv.PutRequest{Key: "k", Value: fmt.Sprint(i)}
		c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Time(500+i) * unit.Millisecond, Action: action.Invoke{Client: "you", Member: 1, Request: put}})
	}
	return c
}

// A client has one request at a time. Its connection preserves the order of requests and of responses.
func TestConnectionsAreInOrder(t *testing.T) {
	w := simtestutil.NewWorld(t, shortTimeoutConfig())
	arrived, invoked, ended := -1, -1, -1
	for next, ok := w.NextStepTime(); ok && next < 3*unit.Second; next, ok = w.NextStepTime() {
		w.Step()
		for _, e := range w.Events() {
			switch e.Kind {
			case trace.OpInvoked:
				if invoked++; e.Op != invoked || ended != invoked-1 {
					t.Errorf("operation %d begins after %d ended", e.Op, ended)
				}
			case trace.OpArrived:
				if arrived++; e.Op != arrived {
					t.Errorf("operation %d arrives as number %d", e.Op, arrived)
				}
			case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
				ended = e.Op
			default:
			}
		}
	}
	if invoked != 49 || arrived != 49 {
		t.Errorf("%d of 50 requests were made, %d arrived", invoked+1, arrived+1)
	}
	if v := kvcheck.Check(w.History(), linearize.Options{}); v.Result != linearize.Linearizable {
		t.Error(v)
	}
}

// If too many manual requests are waiting, more of them are skipped, and the trace says so.
func TestBusyClient(t *testing.T) {
	c := shortTimeoutConfig()
	c.Schedule = nil
	for range MaxQueuedRequests + 3 {
		c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Second, Action: action.Invoke{Client: "you", Member: 1, Request: kv.Get("k")}})
	}

	w := simtestutil.NewWorld(t, c)
	skipped := 0
	for next, ok := w.NextStepTime(); ok && next <= unit.Second; next, ok = w.NextStepTime() {
		w.Step()
		for _, e := range w.Events() {
			if e.Kind == trace.ActionSkipped && e.Cause == trace.CauseBusy {
				skipped++
			}
		}
	}
	if skipped != 2 {
		t.Errorf("%d requests were skipped, want 2", skipped)
	}
}

// Manual requests do not disturb the client's workload: it has at most one scheduled turn, and
// timeouts do not accumulate in the queue.
func TestOneTurnAtATime(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "a", Timeout: 10 * unit.Second, Think: unit.Range{Min: 0, Max: 200 * unit.Millisecond}, Workload: &simtestutil.Putter{Key: "k"}}}
	for i := range 100 {
		c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Second + unit.Time(i)*20*unit.Millisecond, Action: action.Invoke{Client: "a", Member: action.Leader, Request: kv.Get("k")}})
	}

	w := simtestutil.NewWorld(t, c)
	for w.Now() < 4*unit.Second {
		w.Step()
		turns, timeouts := w.QueuedClientTimers()
		if turns > 1 || timeouts > 1 {
			t.Fatalf("at %d: %d turns and %d timeouts are queued", w.Now(), turns, timeouts)
		}
	}
	simtestutil.CheckHistory(t, w)
}

// A request to a stopped member had no effect. If the member crashes after the request has
// arrived, the outcome is unknown.
func TestRequestsToCrashedMember(t *testing.T) {
	c := DefaultConfig(1)
	c.Network.Latency.Range = unit.Range{Min: 2 * unit.Millisecond, Max: 2 * unit.Millisecond}
	c.Clients = []Client{{Name: "a", Timeout: 5 * unit.Second, Manual: true}, {Name: "b", Timeout: 5 * unit.Second, Manual: true}}
	c.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.Invoke{Client: "a", Member: 1, Request: kv.PutRequest{Key: "k", Value: "1"}}},
		{At: unit.Second + 3*unit.Millisecond, Action: action.Crash{Member: 1}},
		{At: 2 * unit.Second, Action: action.Invoke{Client: "b", Member: 1, Request: kv.Get("k")}},
		{At: 3 * unit.Second, Action: action.Restart{Member: 1}},
	}

	w := simtestutil.NewWorld(t, c)
	w.RunUntil(4 * unit.Second)
	if op := w.Record().Op(0); op.Outcome != linearize.Unknown || op.Cause != trace.CauseConnection || !op.Ended {
		t.Errorf("the put in flight: %+v", op)
	}
	if op := w.Record().Op(1); op.Outcome != linearize.Refused || op.Effect.Applied {
		t.Errorf("the read of a member that is down: %+v", op)
	}
}

// A request to a paused member waits. If the member crashes, the connection breaks.
func TestRequestsToPausedMember(t *testing.T) {
	c := DefaultConfig(1)
	c.Clients = []Client{
		{Name: "a", Timeout: 5 * unit.Second, Manual: true},
		{Name: "w", Timeout: 5 * unit.Second, Watch: &action.Watch{Span: kv.Prefix("")}, Think: unit.Range{Min: 1100 * unit.Millisecond, Max: 1100 * unit.Millisecond}},
	}
	c.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.Pause{Member: 1}},
		{At: 1100 * unit.Millisecond, Action: action.Invoke{Client: "a", Member: 1, Request: simtestutil.Put("k", "1")}},
		{At: 2 * unit.Second, Action: action.Resume{Member: 1}},
		{At: 3 * unit.Second, Action: action.Pause{Member: 1}},
		{At: 3100 * unit.Millisecond, Action: action.Invoke{Client: "a", Member: 1, Request: simtestutil.Put("k", "2")}},
		{At: 4 * unit.Second, Action: action.Crash{Member: 1}},
		{At: 5 * unit.Second, Action: action.Restart{}},
	}

	w := simtestutil.NewWorld(t, c)
	w.RunUntil(10 * unit.Second)
	if op := w.Record().Op(0); op.Outcome != linearize.Completed || op.Returned < 2*unit.Second {
		t.Errorf("sent while the member is paused: %+v", op)
	}
	if op := w.Record().Op(1); op.Outcome != linearize.Unknown || op.Cause != trace.CauseConnection || op.Effect.Applied {
		t.Errorf("sent before the paused member crashes: %+v", op)
	}
	if d := w.Record().Deliveries().At(0); d.At < 2*unit.Second {
		t.Errorf("a watch response from a paused member: %+v", d)
	}
	if s := w.Record().Streams().At(0); s.Cause != trace.CauseConnection {
		t.Errorf("the stream to the member that crashes: %+v", s)
	}
}
