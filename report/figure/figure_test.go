package figure

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

func put(key, value string) kv.PutRequest { return kv.PutRequest{Key: key, Value: value} }
func get(key string) kv.RangeRequest      { return kv.RangeRequest{Key: key} }
func del(key string) kv.Request           { return kv.DeleteRangeRequest{Key: key} }

// storeAfter returns a store that has executed the requests, and the events that they caused.
func storeAfter(t *testing.T, requests ...kv.Request) (store *mvcc.Store, events []kv.Event) {
	t.Helper()
	store = mvcc.New()
	for _, r := range requests {
		if _, err := store.Apply(r); err != nil {
			t.Fatal(err)
		}
		events = append(events, store.LatestEvents()...)
	}
	return store, events
}

func mod(n int64) kv.Compare { return kv.Compare{Key: "n", Target: kv.TargetMod, Number: n} }

func TestRequestsAndResponses(t *testing.T) {
	txn := func(otherwise kv.Request, compares ...kv.Compare) kv.Request {
		return kv.TxnRequest{Compare: compares, Success: []kv.Request{put("n", "42")}, Failure: []kv.Request{otherwise}}
	}

	for _, test := range []struct {
		request kv.Request
		want    Row
	}{
		{get("n"), Row{Request: "get n", Response: "n = 41, mod revision 3", Tone: Muted}},
		{kv.RangeRequest{Key: "n", Revision: 2}, Row{
			Request: "get n --rev=2", Response: "n = 40, mod revision 2", Tone: Muted,
		}},
		{del("other"), Row{Request: "del other", Response: "deleted 0"}},
		{txn(get("n"), mod(3)), Row{Request: "if mod(n) = 3 then put n 42", Status: "SUCCESS", Tone: Good}},
		{txn(get("n"), mod(3), mod(2)), Row{
			Request: "if mod(n) = 3 and mod(n) = 2 then put n 42", Status: "FAILURE", Tone: Stale,
			Response: "n = 41, mod revision 3",
		}},
		{txn(del("n"), mod(2)), Row{Request: "if mod(n) = 2 then put n 42 else del n", Status: "FAILURE", Tone: Stale}},
		{txn(get("x"), kv.Compare{Key: "x", Target: kv.TargetValue, Operator: kv.NotEqual, Value: "a"}), Row{
			Request: "if value(x) ≠ a then put n 42", Status: "FAILURE", Tone: Stale, Response: "no such key",
		}},
	} {
		store, _ := storeAfter(t, put("n", "40"), put("n", "41"))
		response, err := store.Apply(test.request)
		if err != nil {
			t.Fatal(err)
		}

		got := Row{Request: FormatRequest(test.request, nil)}
		got.Status, got.Response, got.Tone = FormatResponse(response)
		if !reflect.DeepEqual(got, test.want) {
			t.Errorf("%v:\n got %+v\nwant %+v", test.request, got, test.want)
		}
	}
}

func TestCompare(t *testing.T) {
	store, _ := storeAfter(t, put("n", "40"), put("n", "41"))
	for compare, want := range map[kv.Compare]Comparison{
		mod(3): {Subject: "mod(n)", Operator: "=", Expected: Revision(3), Actual: Revision(3), Holds: true},
		mod(2): {Subject: "mod(n)", Operator: "=", Expected: Revision(2), Actual: Revision(3)},
		{Key: "x", Target: kv.TargetValue, Operator: kv.NotEqual, Value: "a"}: {
			Subject: "value(x)", Operator: "≠", Expected: Value{Text: "a"}, Actual: Value{Text: "no key"},
		},
	} {
		if got := Compare(store, compare, nil); got != want {
			t.Errorf("%v:\n got %+v\nwant %+v", compare, got, want)
		}
	}
}

func TestRevisionRow(t *testing.T) {
	_, events := storeAfter(t, put("a", "1"), kv.TxnRequest{Success: []kv.Request{put("n", "42"), del("a")}})
	want := Row{Kind: WriteRow, Revision: 3, Changes: []string{"n = 42", "a deleted"}}
	if got := RevisionRow(events[1:], nil); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// The figure marks exactly those versions as discarded that the store no longer has.
func TestRevisionsAgreeWithCompaction(t *testing.T) {
	for compacted := kv.Revision(1); compacted <= 7; compacted++ {
		store, events := storeAfter(t, put("a", "1"), put("b", "1"), put("a", "2"), del("b"), put("b", "2"), del("a"))
		if _, err := store.Apply(kv.CompactRequest{Revision: compacted}); err != nil {
			t.Fatal(err)
		}

		store.Reclaim(100)
		kept := map[string]bool{}
		for change := range store.Versions() {
			kept[fmt.Sprint(change.Key, change.ModRevision)] = true
		}

		for _, key := range NewRevisions(events, compacted).Keys {
			for _, v := range key.Versions {
				if v.Discarded == kept[fmt.Sprint(key.Key, v.Revision)] {
					t.Errorf("compacted at %d: %s: %+v disagrees with the store", compacted, key.Key, v)
				}
				delete(kept, fmt.Sprint(key.Key, v.Revision))
			}
		}
		if len(kept) > 0 {
			t.Errorf("compacted at %d: the figure lacks the versions %v", compacted, kept)
		}
	}
}
