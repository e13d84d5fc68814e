package workload

import (
	"errors"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
)

func read(key string) kv.Request { return kv.RangeRequest{Key: key} }

func found(value string) kv.Response {
	return kv.RangeResponse{KVs: []kv.KeyValue{{Key: "n", Value: value}}, Count: 1}
}

func txn(compare kv.Compare, put string) kv.Request {
	return kv.TxnRequest{Compare: []kv.Compare{compare}, Success: []kv.Request{kv.PutRequest{Key: "n", Value: put}}}
}

var (
	absent     = kv.Compare{Key: "n", Target: kv.TargetCreate}
	isFive     = kv.Compare{Key: "n", Target: kv.TargetValue, Value: "5"}
	errRefused = errors.New("no leader")
)

func TestCASCounter(t *testing.T) {
	tests := []struct {
		name string
		last *raftsim.LastResult
		want kv.Request // nil if the workload is finished
		done int
	}{
		{"at first it reads", nil, read("n"), 0},
		{"no key is 0", &raftsim.LastResult{Request: read("n"), Response: kv.RangeResponse{}}, txn(absent, "1"), 0},
		{"what was read is compared", &raftsim.LastResult{Request: read("n"), Response: found("5")}, txn(isFive, "6"), 0},
		{"an unknown read is read again", &raftsim.LastResult{Request: read("n")}, read("n"), 0},
		{"a refused read is read again", &raftsim.LastResult{Request: read("n"), Err: errRefused}, read("n"), 0},
		{"no number, no increment", &raftsim.LastResult{Request: read("n"), Response: found("five")}, nil, 0},
		{"no number after the last", &raftsim.LastResult{Request: read("n"), Response: found("9223372036854775807")}, nil, 0},
		{"an increment counts", &raftsim.LastResult{Request: txn(isFive, "6"), Response: kv.TxnResponse{Succeeded: true}}, read("n"), 1},
		{"a lost race does not", &raftsim.LastResult{Request: txn(isFive, "6"), Response: kv.TxnResponse{}}, read("n"), 0},
		{"a refused one does not", &raftsim.LastResult{Request: txn(isFive, "6"), Err: errRefused}, read("n"), 0},
		{"an unknown one counts and is not sent again", &raftsim.LastResult{Request: txn(isFive, "6")}, read("n"), 1},
		{"a scheduled command is ignored", &raftsim.LastResult{Request: read("m"), Response: found("5")}, read("n"), 0},
		{"a transaction on other keys is ignored", &raftsim.LastResult{Request: kv.TxnRequest{}, Response: kv.TxnResponse{Succeeded: true}}, read("n"), 0},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			c := &CASCounter{Key: "n", Increments: 2}
			got, ok := c.Next(&raftsim.Turn{Last: test.last})
			if ok != (test.want != nil) || (ok && got.String() != test.want.String()) {
				t.Errorf("Next = %v, %v; want %v", got, ok, test.want)
			}
			if c.completed != test.done {
				t.Errorf("%d increments counted, want %d", c.completed, test.done)
			}
		})
	}
}

// With Else, every response contains the value to compare next.
func TestCASCounterElse(t *testing.T) {
	c := &CASCounter{Key: "n", Else: true}
	next := func(last *raftsim.LastResult) kv.Request {
		t.Helper()
		request, ok := c.Next(&raftsim.Turn{Last: last})
		if _, reads := request.(kv.RangeRequest); !ok || (!reads && !IsIncrement(request, "n")) {
			t.Fatalf("Next = %v, %v", request, ok)
		}
		return request
	}

	first := next(&raftsim.LastResult{Request: read("n"), Response: found("5")})
	second := next(&raftsim.LastResult{Request: first, Response: kv.TxnResponse{Succeeded: true}})
	third := next(&raftsim.LastResult{Request: second, Response: kv.TxnResponse{Responses: []kv.Response{found("9")}}})
	if put := third.(kv.TxnRequest).Success[0].String(); second.(kv.TxnRequest).Success[0].String() != "put n 7" || put != "put n 10" {
		t.Errorf("after 6 it is put to %v, and after 9 to %v", second, third)
	}
	if request := next(&raftsim.LastResult{Request: third}); request.String() != "get n" {
		t.Errorf("after an unknown outcome: %v", request)
	}
}

func TestCASCounterStops(t *testing.T) {
	c := &CASCounter{Key: "n", Increments: 2}
	acknowledged := &raftsim.LastResult{Request: txn(isFive, "6"), Response: kv.TxnResponse{Succeeded: true}}
	c.Next(&raftsim.Turn{Last: acknowledged})
	clone := c.Clone()
	if _, ok := c.Next(&raftsim.Turn{Last: acknowledged}); ok {
		t.Error("it continues after 2 increments")
	}
	if _, ok := clone.Next(&raftsim.Turn{}); !ok {
		t.Error("the clone did not keep a count of its own")
	}

	endless := &CASCounter{Key: "n"}
	endless.Next(&raftsim.Turn{Last: acknowledged})
	if _, ok := endless.Next(&raftsim.Turn{Last: acknowledged}); !ok {
		t.Error("it stops although it has no limit")
	}
}

func TestIsIncrement(t *testing.T) {
	tests := []struct {
		name string
		r    kv.Request
		want bool
	}{
		{"five to six", txn(isFive, "6"), true},
		{"absent to one", txn(absent, "1"), true},
		{"five to seven", txn(isFive, "7"), false},
		{"absent to two", txn(absent, "2"), false},
		{"smallest number", txn(isFive, "-9223372036854775808"), false},
		{"no number", txn(isFive, "six"), false},
		{"no compare", kv.TxnRequest{Success: []kv.Request{kv.PutRequest{Key: "n", Value: "6"}}}, false},
		{"another key compared", txn(kv.Compare{Key: "m", Target: kv.TargetValue, Value: "5"}, "6"), false},
		{"another operator", txn(kv.Compare{Key: "n", Target: kv.TargetValue, Operator: kv.Less, Value: "5"}, "6"), false},
		{"another key put", kv.TxnRequest{Compare: []kv.Compare{isFive}, Success: []kv.Request{kv.PutRequest{Key: "m", Value: "6"}}}, false},
		{"put alone", kv.PutRequest{Key: "n", Value: "6"}, false},
	}

	for _, test := range tests {
		if got := IsIncrement(test.r, "n"); got != test.want {
			t.Errorf("%s: IsIncrement(%v) = %v", test.name, test.r, got)
		}
	}
}
