package check

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Two clients that hold a lock with the same token violate LockOwnership. (For LeaseIsKept, see
// the bugs in examples/bugs.)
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
	return simtestutil.Get("lock"), true
}

func (h *lockHolder) Clone() raftsim.Workload { return h }
