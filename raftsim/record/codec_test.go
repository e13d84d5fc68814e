package record_test

import (
	"reflect"
	"testing"

	"github.com/castaway-kv/castaway/internal/fuzz/faulty"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/raftsim/simtestutil"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Decoding returns all fields of the encoded operations. In requests, nil and empty lists are
// equal.
func TestOpCodecRoundTrip(t *testing.T) {
	for seed := range uint64(20) {
		c := faulty.StressConfig(mix.NewSource(seed))
		w := simtestutil.NewWorld(t, c)
		w.RunUntil(5 * unit.Second)
		ops := make([]record.Op, w.NumOps())
		for i := range ops {
			ops[i] = w.Op(i)
		}
		got := record.RoundTrip(ops)
		if len(got) != len(ops) {
			t.Fatalf("%d operations, not %d", len(got), len(ops))
		}
		for i := range ops {
			if string(kv.AppendRequest(nil, got[i].Request)) != string(kv.AppendRequest(nil, ops[i].Request)) {
				t.Fatalf("request %d is %v, not %v", i, got[i].Request, ops[i].Request)
			}
			got[i].Request = ops[i].Request
			if !reflect.DeepEqual(got[i], ops[i]) {
				t.Fatalf("operation %d is %+v, not %+v", i, got[i], ops[i])
			}
		}
	}
}
