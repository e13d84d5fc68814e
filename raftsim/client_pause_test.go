package raftsim_test

import (
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A paused client sends nothing and receives nothing. When it resumes, it processes the
// postponed messages first, and then its timeout.
func TestPauseClient(t *testing.T) {
	c := DefaultConfig(1)
	c.Network.Latency.Range = unit.Range{Min: 50 * unit.Millisecond, Max: 50 * unit.Millisecond}
	c.Clients = []Client{{Name: "a", Timeout: unit.Second, Workload: &script{steps: []func(*Turn) (kv.Request, bool){
		scriptStep(simtestutil.Put("k", "1"), unit.Second, trace.Claim{}),                        // the response arrives during the pause
		scriptStep(simtestutil.Put("k", "2"), 4*unit.Second, trace.Claim{Key: "lock", Token: 1}), // chosen before the pause, and sent after it
		scriptStep(nil, unit.Second, trace.Claim{}),
	}}}}

	c.Schedule = []action.Scheduled{
		{At: 1020 * unit.Millisecond, Action: action.PauseClient{Client: "a", For: 2 * unit.Second}},
		{At: 1500 * unit.Millisecond, Action: action.PauseClient{Client: "a", For: unit.Second}},   // shorter: no effect
		{At: 2 * unit.Second, Action: action.Invoke{Client: "a", Member: 1, Request: kv.Get("k")}}, // waits
		{At: 5 * unit.Second, Action: action.PauseClient{Client: "a", For: 5 * unit.Second}},
	}

	w := simtestutil.NewWorld(t, c)
	w.RunUntil(20 * unit.Second)
	for i, want := range []struct {
		request          string
		called, returned unit.Time
	}{
		{"put k 1", unit.Second, 3020 * unit.Millisecond},
		{"get k", 3020 * unit.Millisecond, 3120 * unit.Millisecond},
		{"put k 2", 10 * unit.Second, 0},
	} {
		op := w.Record().Op(i)
		if op.Request.String() != want.request || op.Called != want.called || op.Outcome != linearize.Completed ||
			(want.returned != 0 && op.Returned != want.returned) {
			t.Errorf("operation %d: %v, called %d, returned %d, %v; want %+v", i, op.Request, op.Called, op.Returned, op.Outcome, want)
		}
	}

	if held := w.Record().LockHolds().Slice(); len(held) != 1 || held[0].Since >= 5*unit.Second || held[0].To <= 10*unit.Second {
		t.Errorf("the lock hold does not span the pause: %+v", held)
	}
}

// If no response arrived during the pause, the timeout has expired when the client resumes.
func TestTimeoutDuringPause(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "a", Timeout: unit.Second, Endpoint: 1, Workload: repeatRequest(simtestutil.Put("k", "1"))}}
	c.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.Partition{A: []action.Target{1}}},
		{At: 1500 * unit.Millisecond, Action: action.PauseClient{Client: "a", For: 5 * unit.Second}},
		{At: 2 * unit.Second, Action: action.Heal{}}, // too late for the request to S1: it is refused before that, or never
	}
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(10 * unit.Second)
	resumed := 0
	for i := range w.Record().NumOps() {
		op := w.Record().Op(i)
		if op.Ended && op.Called < 1500*unit.Millisecond && op.Returned > 1500*unit.Millisecond {
			resumed++
			if op.Returned != 6500*unit.Millisecond {
				t.Errorf("%v ended at %d", op.Request, op.Returned)
			}
		}
	}
	if resumed != 1 {
		t.Errorf("%d operations were in flight", resumed)
	}
	simtestutil.CheckHistory(t, w)
}

// Settle resumes paused clients, once. A client that does not exist can't be paused.
func TestSettleResumesClients(t *testing.T) {
	c := DefaultConfig(1)
	c.Clients = []Client{{Name: "a", Timeout: unit.Second, Manual: true}}
	c.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.PauseClient{Client: "a", For: 5 * unit.Second}},
		{At: 2 * unit.Second, Action: action.Invoke{Client: "a", Member: 1, Request: kv.Get("k")}},
		{At: 3 * unit.Second, Action: action.Settle{Within: 10 * unit.Second}},
	}
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(500 * unit.Millisecond)
	w.Driver().Reschedule(append(c.Schedule, action.Scheduled{At: unit.Second, Action: action.PauseClient{Client: "b", For: unit.Second}}, action.Scheduled{At: unit.Second, Action: action.Invoke{Client: "b", Member: 1, Request: kv.Get("k")}}))
	resumed, skipped := 0, 0
	for w.Now() < 8*unit.Second {
		w.Step()
		for _, e := range w.Events() {
			switch {
			case e.Kind == trace.ClientResumed:
				resumed++
			case e.Kind == trace.ActionSkipped && e.Cause == trace.CauseNoClient:
				skipped++
			}
		}
	}
	if op := w.Record().Op(0); resumed != 1 || skipped != 2 || op.Called != 3*unit.Second || op.Outcome != linearize.Completed {
		t.Errorf("resumed %d times, %d actions are skipped; %+v", resumed, skipped, op)
	}
}
