package kv_test

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/requesttest"
)

// samples adds the requests that have only the binary form, because etcd's clients don't send them.
func samples(t *testing.T) []kv.Request {
	t.Helper()
	return append(requesttest.Samples(t), kv.LeaseCheckpointRequest{ID: 1, Time: 2}, kv.TimedRequest{
		Time: 1, Leases: []kv.LeaseGrantRequest{{ID: 2, TTL: 3}, {ID: 4, TTL: 5}}, Request: kv.PutRequest{Key: "a", Lease: 2},
	}, kv.TxnRequest{
		Compare: []kv.Compare{{Key: "a", End: "z", Except: "b"}},
		Success: []kv.Request{kv.RangeRequest{Key: "a", Except: "c"}, kv.DeleteRangeRequest{Key: "a", Except: "d"}},
	})
}

func TestEncodingKeepsEveryField(t *testing.T) {
	for _, want := range samples(t) {
		if got, err := kv.DecodeRequest(kv.AppendRequest(nil, want)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %#v, %v; want %#v", got, err, want)
		}
	}
}

func TestEveryTypeOfRequestHasASample(t *testing.T) {
	var declared, sampled []string
	files, _ := filepath.Glob("*.go")
	for _, file := range files {
		source, _ := os.ReadFile(file)
		for _, match := range regexp.MustCompile(`(\w+)\) isRequest\(`).FindAllSubmatch(source, -1) {
			declared = append(declared, string(match[1]))
		}
	}

	for _, r := range samples(t) {
		sampled = append(sampled, reflect.TypeOf(r).Name())
	}

	slices.Sort(declared)
	slices.Sort(sampled)
	if sampled = slices.Compact(sampled); !slices.Equal(sampled, declared) {
		t.Errorf("kv/requesttest has samples of %v, want %v", sampled, declared)
	}
}

func TestUnsetFieldsAreFound(t *testing.T) {
	got := requesttest.UnsetFields(
		kv.TxnRequest{Compare: []kv.Compare{{Key: "a", Target: 1}, {Operator: 1, Number: 1, Value: "v", Except: "e"}}},
		kv.TxnRequest{Success: []kv.Request{nil}},
	)
	if want := []string{"TxnRequest.Compare.End", "TxnRequest.Failure"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
