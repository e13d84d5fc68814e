package workload

import (
	"errors"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Every kind of request occurs, most succeed, and the store refuses none as malformed.
func TestMixedOnFakeCluster(t *testing.T) {
	kinds, refused := map[string]int{}, map[string]int{}
	nested := 0
	rapid.Check(t, func(t *rapid.T) {
		var all []raftsim.Workload
		for range 3 {
			all = append(all, &Mixed{Keys: 3, Prefix: "m", Compact: unit.Always / 50, Leases: unit.Always / 5, TTL: 5, Requests: 100})
		}

		s := newFakeCluster(t, all...)
		s.run()
		for _, op := range s.ops {
			kinds[fmt.Sprintf("%T", op.Request)]++
			if err := kv.Validate(op.Request); err != nil {
				t.Fatalf("%v: %v", op.Request, err)
			}
			if op.Err != nil && !errors.Is(op.Err, errUnavailable) {
				refused[op.Err.Error()]++
			}
			if txn, ok := op.Request.(kv.TxnRequest); ok && !kv.ReadOnly(txn) {
				for _, x := range txn.Success {
					if _, ok := x.(kv.TxnRequest); ok {
						nested++
					}
				}
			}
		}
	})
	if !testing.Short() && (len(kinds) != 10 || nested == 0) {
		t.Errorf("%d nested transactions, kinds %v", nested, kinds)
	}

	for _, err := range []error{kv.ErrCompacted, kv.ErrKeyNotFound, kv.ErrLeaseNotFound} {
		if refused[err.Error()] == 0 {
			t.Errorf("no %v", err)
		}
	}
}
