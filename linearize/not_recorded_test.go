package linearize

import (
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

// eraseNumbers makes numbers of the pairs in an answer unrecorded.
func eraseNumbers(choose Chooser, resp kv.Response) {
	get, ok := resp.(kv.RangeResponse)
	if !ok {
		return
	}
	for i := range get.KVs {
		p := &get.KVs[i]
		if choose(2) == 0 {
			p.CreateRevision, p.Version = NotRecorded, NotRecorded
		}
		if choose(3) == 0 {
			p.ModRevision = NotRecorded
		}
	}
}

// A right history stays right when some numbers were not recorded.
func TestNotRecordedMatchesAll(t *testing.T) {
	for seed := range uint64(3000) {
		choose := Seeded(seed)
		h := Generate(choose, Params{Operations: 1 + choose(25), Clients: 1 + choose(4), Keys: 1 + choose(2), UnknownPercent: 10 * choose(3)})
		if Check(h, Options{}).Result != Linearizable {
			continue // undecided: many ways to fill the gaps
		}
		for i := range h {
			if h[i].Outcome == Answered {
				eraseNumbers(choose, h[i].Response)
			}
		}
		if v := Check(h, Options{}); v.Result == Violation {
			t.Fatalf("seed %d: %v\n%s", seed, v, Format(h))
		}
	}
}

// What was recorded still counts.
func TestNotRecordedHidesNothingElse(t *testing.T) {
	shows := func(value string, mod kv.Revision) kv.RangeResponse {
		return kv.RangeResponse{
			Header: kv.Header{Revision: 3}, Count: NotRecorded,
			KVs: []kv.KeyValue{{Key: "x", Value: value, CreateRevision: NotRecorded, ModRevision: mod, Version: NotRecorded}},
		}
	}
	for _, test := range []struct {
		name string
		get  kv.RangeResponse
		want Result
	}{
		{"right", shows("2", 3), Linearizable},
		{"right, without any number", shows("2", NotRecorded), Linearizable},
		{"old value", shows("1", NotRecorded), Violation},
		{"old revision", shows("2", 2), Violation},
	} {
		t.Run(test.name, func(t *testing.T) {
			h := History{AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)), AnsweredOp(1, 3, 4, Put("x", "2"), PutOK(3)), AnsweredOp(1, 5, 6, Get("x"), test.get)}
			if v := Check(h, Options{}); v.Result != test.want {
				t.Error(v)
			}
		})
	}
}
