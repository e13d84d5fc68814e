package nodewire

import (
	"errors"
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/requesttest"
	"github.com/castaway-kv/castaway/kv/watch"
)

var (
	header = kv.Header{Revision: 300}
	pair   = kv.KeyValue{Key: "k\xff", Value: "\x00v", CreateRevision: 2, ModRevision: 3, Version: 4, Lease: math.MinInt64}

	replies = []Reply{
		{},
		{Err: &Error{Code: Compacted, Text: "gone", Compacted: 7}},
		{Snapshot: new("\x00\xff")},
		{Status: &Status{1, 2, 3, -1, math.MaxUint64, 6, 7, 8}},
		{Watch: &watch.Response{Revision: 5, Created: true}},
		{Watch: &watch.Response{Revision: 5, Events: []kv.Event{{KV: pair}, {Kind: kv.EventDelete, KV: pair, Prev: &pair}}}},
		{Response: kv.TxnResponse{Header: header, Succeeded: true, Responses: []kv.Response{
			kv.RangeResponse{Header: header, KVs: []kv.KeyValue{pair, pair}, More: true, Count: 9},
			kv.PutResponse{Header: header, PrevKV: &pair},
			kv.TxnResponse{Responses: []kv.Response{kv.PutResponse{}}},
			kv.DeleteRangeResponse{Header: header, Deleted: 1, PrevKVs: []kv.KeyValue{pair}},
		}}},
		{Response: kv.CompactResponse{Header: header}},
		{Response: kv.LeaseGrantResponse{Header: header, ID: 1, TTL: 2}},
		{Response: kv.LeaseRevokeResponse{Header: header}},
		{Response: kv.LeaseKeepAliveResponse{Header: header, ID: 1, TTL: 2}},
		{Response: kv.LeaseTimeToLiveResponse{Header: header, ID: 1, TTL: -1, Granted: 3, Keys: []string{"a", ""}}},
		{Response: kv.LeaseListResponse{Header: header, Leases: []kv.LeaseID{-1, 2}}},
		{Response: kv.AlarmResponse{Header: header, Alarms: []kv.MemberAlarm{{Member: 1, Alarm: kv.NoSpace}}}},
	}
	calls = []Call{
		{Kind: Request, Request: kv.PutRequest{Key: "k", Value: "v"}},
		{Kind: Watch, Watch: watch.CreateRequest{Span: kv.Prefix("a"), Start: 3, PrevKV: true, NoDelete: true}},
		{Kind: Watch, Watch: watch.CreateRequest{NoPut: true}},
		{Kind: Import, Snapshot: "\x00\xff", ImportMode: 1},
		{Kind: Hold, Reader: 1 << 31, Revision: 7},
		{Kind: Release, Reader: 1 << 31},
		{Kind: Close},
	}
)

// checkRoundTrip checks that want survives encoding, and that no other length of its encoding is accepted.
func checkRoundTrip[T any](t *testing.T, want T, encode func([]byte, T) []byte, decode func([]byte) (T, error)) {
	t.Helper()
	b := encode(nil, want)
	if got, err := decode(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	for n := range len(b) + 2 {
		if _, err := decode(append(b, 0)[:n]); (err == nil) != (n == len(b)) {
			t.Errorf("%d of the %d bytes of %+v: %v", n, len(b), want, err)
		}
	}
}

func TestRoundTrip(t *testing.T) {
	for _, r := range replies {
		checkRoundTrip(t, r, AppendReply, DecodeReply)
	}
	for _, c := range calls {
		checkRoundTrip(t, c, AppendCall, DecodeCall)
	}
}

// A new field of a watch must be in calls, and so in the encoding, unless the node's callers have no use for it.
func TestCallsHaveEveryFieldOfAWatch(t *testing.T) {
	var watches []watch.CreateRequest
	for _, c := range calls {
		watches = append(watches, c.Watch)
	}

	unused := []string{"CreateRequest.Fragment", "CreateRequest.ID", "CreateRequest.ProgressNotify"}
	if unset := requesttest.UnsetFields(watches...); !slices.Equal(unset, unused) {
		t.Errorf("no call sets %v, want only %v", unset, unused)
	}
}

func TestErrorMatchesSentinel(t *testing.T) {
	if err := (&Error{Text: kv.ErrCompacted.Error()}); !errors.Is(err, kv.ErrCompacted) || errors.Is(err, kv.ErrNoSpace) {
		t.Error("errors.Is does not compare texts")
	}
}

func FuzzDecode(f *testing.F) {
	for _, r := range replies {
		f.Add(AppendReply(nil, r))
	}
	for _, c := range calls {
		f.Add(AppendCall(nil, c))
	}

	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := DecodeReply(b); err == nil {
			checkRoundTrip(t, r, AppendReply, DecodeReply)
		}
		if c, err := DecodeCall(b); err == nil {
			checkRoundTrip(t, c, AppendCall, DecodeCall)
		}
	})
}
