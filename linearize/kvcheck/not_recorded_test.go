package kvcheck

import (
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
)

// eraseNumbers randomly replaces revisions and versions in a response by NotRecorded.
func eraseNumbers(choose kvtest.Chooser, resp kv.Response) {
	get, ok := resp.(kv.RangeResponse)
	if !ok {
		return
	}

	for i := range get.KVs {
		p := &get.KVs[i]
		if choose(2) == 0 {
			p.CreateRevision = linearize.NotRecorded
			p.Version = linearize.NotRecorded
		}
		if choose(3) == 0 {
			p.ModRevision = linearize.NotRecorded
		}
	}
}

// Erasing numbers from a linearizable history never causes a violation.
func TestNotRecordedMatchesAll(t *testing.T) {
	for seed := range uint64(3000) {
		choose := kvtest.Seeded(seed)
		h := kvtest.Generate(choose, kvtest.Params{
			Operations: 1 + choose(25), Clients: 1 + choose(4), Keys: 1 + choose(2), UnknownPercent: 10 * choose(3),
		})
		if Check(h, linearize.Options{}).Result != linearize.Linearizable {
			continue // undecided: many ways to fill the gaps
		}

		for i := range h {
			if h[i].Outcome == linearize.Completed {
				eraseNumbers(choose, h[i].Response)
			}
		}
		if v := Check(h, linearize.Options{}); v.Result == linearize.Violation {
			t.Fatalf("seed %d: %v\n%s", seed, v, kvtest.Format(h))
		}
	}
}

// The fields that were recorded are still compared.
func TestNotRecordedHidesNothingElse(t *testing.T) {
	shows := func(value string, mod kv.Revision) kv.RangeResponse {
		return kv.RangeResponse{
			Revision: 3, Count: linearize.NotRecorded,
			KVs: []kv.KeyValue{
				{Key: "x", Value: value, CreateRevision: linearize.NotRecorded, ModRevision: mod, Version: linearize.NotRecorded},
			},
		}
	}

	for _, test := range []struct {
		name string
		get  kv.RangeResponse
		want linearize.Result
	}{
		{"right", shows("2", 3), linearize.Linearizable},
		{"right, without any number", shows("2", linearize.NotRecorded), linearize.Linearizable},
		{"old value", shows("1", linearize.NotRecorded), linearize.Violation},
		{"old revision", shows("2", 2), linearize.Violation},
	} {
		t.Run(test.name, func(t *testing.T) {
			h := linearize.History{
				kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
				kvtest.Completed(1, 3, 4, kvtest.Put("x", "2"), kvtest.PutOK(3)),
				kvtest.Completed(1, 5, 6, kvtest.Get("x"), test.get),
			}
			if v := Check(h, linearize.Options{}); v.Result != test.want {
				t.Error(v)
			}
		})
	}
}
