package nodewire_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/wasm/internal/npm/nodewire"
)

// BenchmarkCall measures all that the module does for a request, apart from logging it.
func BenchmarkCall(b *testing.B) {
	value := strings.Repeat("v", 100)
	put := func(key string) kv.Request { return kv.PutRequest{Key: key, Value: value} }
	b.Run("get", func(b *testing.B) { benchmarkCall(b, put, func(key string) kv.Request { return kv.Get(key) }) })
	b.Run("put", func(b *testing.B) { benchmarkCall(b, put, put) })
	b.Run("cas", func(b *testing.B) {
		benchmarkCall(b, put, func(key string) kv.Request {
			unchanged := kv.Compare{Key: key, Target: kv.TargetValue, Value: value}
			return kv.TxnRequest{Compare: []kv.Compare{unchanged}, Success: []kv.Request{put(key)}}
		})
	})
}

func benchmarkCall(b *testing.B, prepare, request func(key string) kv.Request) {
	config := machine.DefaultConfig(1)
	config.Quota = -1
	m := machine.New(config)
	calls := make([][]byte, 10_000)
	for i := range calls {
		key := fmt.Sprintf("key/%05d", i*7919%len(calls))
		calls[i] = kv.AppendRequest(nil, request(key))
		if _, err := m.Apply(0, prepare(key)); err != nil {
			b.Fatal(err)
		}
	}

	var reply []byte
	var budget mvcc.Budget
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		r, err := kv.DecodeRequest(calls[i%len(calls)])
		if err != nil || config.Limits.Validate(r) != nil || m.Authorize(auth.Caller{}, r) != nil {
			b.Fatal("refused", r, err)
		}
		if !kv.ReadOnly(r) {
			m.Growth(r)
			m.Store().WriteCost(r, machine.DefaultBudget)
		}

		budget = m.Budget()
		response, err := m.ApplyWithin(0, r, &budget)
		if err == nil {
			response, err = mvcc.Finisher{}.Finish(response)
		}
		if err != nil {
			b.Fatal(err)
		}
		reply = nodewire.AppendReply(reply[:0], nodewire.Reply{Response: response})
	}
}
