package kvcheck

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
)

func TestStaleReads(t *testing.T) {
	deleted := kv.DeleteRangeResponse{Header: kvtest.Header(3), Deleted: 1}
	swap := kv.TxnRequest{Success: []kv.Request{kvtest.Put("x", "2")}, Failure: []kv.Request{kvtest.Put("y", "2")}}
	swapped := func(succeeded bool) kv.Response {
		return kv.TxnResponse{Header: kvtest.Header(3), Succeeded: succeeded, Responses: []kv.Response{kvtest.PutOK(3)}}
	}

	// In each history, x is set to 1, the write happens, and a serializable read from 5 to 6 still finds 1.
	for name, test := range map[string]struct {
		write   linearize.Operation
		isStale bool
	}{
		"a put":                    {kvtest.Completed(1, 3, 4, kvtest.Put("x", "2"), kvtest.PutOK(3)), true},
		"a deletion":               {kvtest.Completed(1, 3, 4, kv.DeleteRangeRequest{Span: kv.Prefix("x")}, deleted), true},
		"a transaction":            {kvtest.Completed(1, 3, 4, swap, swapped(true)), true},
		"its other branch":         {kvtest.Completed(1, 3, 4, swap, swapped(false)), false},
		"a put of another key":     {kvtest.Completed(1, 3, 4, kvtest.Put("y", "2"), kvtest.PutOK(3)), false},
		"a put that is concurrent": {kvtest.Completed(1, 3, 7, kvtest.Put("x", "2"), kvtest.PutOK(3)), false},
	} {
		read := kv.RangeRequest{Key: "x", Serializable: true}
		h := linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
			test.write,
			kvtest.Completed(2, 5, 6, read, kvtest.Found(2, "x", "1", 2, 1)),
		}
		if got := findStaleReads(h); slices.Equal(got, []int{2}) != test.isStale || len(got) > 1 {
			t.Errorf("after %s, the stale reads are %v", name, got)
		}
	}
}

func TestStaleReadsOfRanges(t *testing.T) {
	// x and y exist at revision 3. A read of all keys with a limit of 1 returns x, and misses a put.
	read := kv.RangeRequest{Key: "a", End: "z", Limit: 1, Serializable: true}
	response := kvtest.Found(3, "x", "1", 2, 1).(kv.RangeResponse)
	response.Count = 2
	response.More = true

	for key, isStale := range map[string]bool{"x": true, "y": false} {
		h := linearize.History{
			kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(2)),
			kvtest.Completed(1, 3, 4, kvtest.Put("y", "1"), kvtest.PutOK(3)),
			kvtest.Completed(1, 5, 6, kvtest.Put(key, "2"), kvtest.PutOK(4)),
			kvtest.Completed(2, 7, 8, read, response),
		}
		if got := findStaleReads(h); (len(got) > 0) != isStale {
			t.Errorf("after a put of %s, the stale reads are %v", key, got)
		}
	}
}
