package check

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// If any keep-alive has promised more time than the lease then got, LeaseIsKept is violated.
func TestLeaseIsKeptViolation(t *testing.T) {
	const keepAlives = 3
	c := raftsim.DefaultConfig(1)
	c.Clients = []raftsim.Client{{Name: "you", Timeout: unit.Second, Manual: true}}
	request := kv.Request(kv.LeaseGrantRequest{ID: 7, TTL: 2})
	for i := range unit.Time(1 + keepAlives) {
		c.Schedule = append(c.Schedule, action.Scheduled{At: (1 + i) * unit.Second, Action: action.Invoke{Client: "you", Member: 1, Request: request}})
		request = kv.LeaseKeepAliveRequest{ID: 7}
	}

	for i := 1; i <= keepAlives; i++ {
		for extra, want := range []linearize.PropertyResult{linearize.Holds, linearize.Violated} {
			w := simtestutil.NewWorld(t, c)
			w.RunUntil(10 * unit.Second)
			op := w.Record().Op(i)
			response := op.Response.(kv.LeaseKeepAliveResponse)
			response.TTL += kv.TTL(keepAlives - i + extra) // up to the last one's deadline, or a second beyond it
			op.Response = response
			w.Record().SetOp(i, op)
			if p := Invariants(w)[1]; p.Name != LeaseIsKept || p.Result != want {
				t.Errorf("keep-alive %d with a TTL of %d: %v", i, response.TTL, p)
			}
		}
	}
}

// Two clients that hold a lock with the same token violate LockOwnership.
func TestLockOwnershipViolation(t *testing.T) {
	for _, test := range []struct {
		second kv.Revision
		want   linearize.PropertyResult
	}{{8, linearize.Holds}, {7, linearize.Violated}} {
		c := raftsim.DefaultConfig(1)
		for i, token := range []kv.Revision{7, test.second} {
			c.Clients = append(c.Clients, raftsim.Client{Name: string(rune('a' + i)), Timeout: unit.Second, Workload: &lockHolder{token: token}})
		}

		w := simtestutil.NewWorld(t, c)
		w.RunUntil(unit.Second)
		locks := Invariants(w)[0]
		if locks.Name != LockOwnership || locks.Result != test.want || locks.Checked != 2 {
			t.Errorf("tokens 7 and %d: %v", test.second, locks)
		}
		if locks.Result == linearize.Violated && !strings.Contains(Run(w).String(), "a and b both hold lock lock with token 7") {
			t.Error(Run(w))
		}
	}
}

// lockHolder is a workload that claims a lock for the duration of one read.
type lockHolder struct {
	token kv.Revision
}

func (h *lockHolder) Next(t *raftsim.Turn) (kv.Request, bool) {
	if t.Last != nil {
		return nil, false
	}
	t.Claim = trace.Claim{Key: "lock", Token: h.token}
	return kv.Get("lock"), true
}

func (h *lockHolder) Clone() raftsim.Workload { return h }
