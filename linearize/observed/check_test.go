package observed_test

import (
	"testing"
	"testing/fstest"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/naive"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/linearize/observed"
)

// A read of any earlier state holds, even if timeouts hide that state. One with the wrong version doesn't.
func TestStaleReadsAmongTimeouts(t *testing.T) {
	results := map[linearize.PropertyResult]int{}
	for seed := range uint64(500) {
		choose := kvtest.Seeded(seed)
		h := kvtest.Generate(choose, kvtest.Params{Operations: 20, Clients: 3, Keys: 2, UnknownPercent: 15 * choose(3)})
		v := kvcheck.Check(h, linearize.Options{})
		if v.Result != linearize.Linearizable {
			continue
		}

		store := naive.New()
		for _, i := range v.Order[:choose(len(v.Order)+1)] {
			store.Apply(h[i].Request) //nolint:errcheck // the order is valid
		}
		read := kv.RangeRequest{Key: "a", Serializable: true}
		response, _ := store.Apply(read)

		want := linearize.Holds
		if pairs := response.(kv.RangeResponse).KVs; len(pairs) > 0 && choose(2) == 0 {
			pairs[0].Version += 100
			want = linearize.Violated
		}
		h = append(h, kvtest.Completed(9, 100_000, 100_001, read, response))

		p := (&observed.Checker{History: h, Verdict: v}).SerializableReads()
		results[p.Result]++
		if p.Result != want {
			t.Fatalf("seed %d: %v, want %v\n%s", seed, p, want, kvtest.Format(h))
		}
	}
	if results[linearize.Holds] < 100 || results[linearize.Violated] < 50 {
		t.Error(results)
	}
}

// No watch.json makes the reader or the check panic.
func FuzzWatches(f *testing.F) {
	const put = `{"ClientId":1,"Input":{"Txn":{"OperationsOnSuccess":[{"Type":"put-operation","Put":{"Key":"k"}}]}},`
	operations := put + `"Call":1,"Output":{"Txn":{"Results":[{}]},"Revision":2},"Return":2}` + put + `"Call":3,"Output":{"Error":"x"}}`
	f.Add(`{"Request":{"Key":"k","Revision":2},"Responses":[{"Events":[{"Type":"put-operation","Key":"k","Revision":2,"IsCreate":true},` +
		`{"Type":"put-operation","Key":"k","Revision":3,"PrevValue":{"ModRevision":2}}],"Revision":3,"Time":5},{"IsProgressNotify":true,"Revision":3}]}`)
	f.Add(`{"Request":{"WithPrefix":true},"Responses":[{"Events":[{"Type":"delete-operation","Key":"k","Revision":3}]}]}`)

	f.Fuzz(func(t *testing.T, watches string) {
		file, err := history.ReadReport(fstest.MapFS{
			"client-1/operations.json": {Data: []byte(operations)}, "client-1/watch.json": {Data: []byte(watches)},
		})
		if err != nil {
			return
		}

		h := linearize.History{file.Entries[0].Operation, file.Entries[1].Operation}
		options := linearize.Options{WatchEvents: file.WatchEvents}
		p := (&observed.Checker{History: h, Verdict: kvcheck.Check(h, options), Options: options}).Watches(file.Watches)
		if p.Result != linearize.Holds && p.Checked > 0 && p.Reason == "" {
			t.Errorf("%v has no reason", p)
		}
	})
}
