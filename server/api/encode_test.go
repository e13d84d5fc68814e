package api

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Events that are encoded directly give the same bytes as etcd's messages.
func TestWatchResponseEncoding(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := watch.Response{ID: rapid.Make[watch.ID]().Draw(t, "id"), Fragment: rapid.Bool().Draw(t, "fragment")}
		head := WatchToWire(r)
		r.Events = rapid.SliceOf(rapid.Make[kv.Event]()).Draw(t, "events")
		for i := range r.Events {
			r.Events[i].Kind = rapid.SampledFrom([]kv.EventKind{kv.EventPut, kv.EventDelete}).Draw(t, "kind")
		}

		expectSameBytes(t, watchMessage(new(sync.Mutex), must(proto.Marshal(head)), r.Events), WatchToWire(r))
	})
}

func TestRangeResponseEncoding(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := rapid.Make[kv.RangeResponse]().Draw(t, "response")
		want := ResponseToWire(r).(*pb.RangeResponse)
		if rapid.Bool().Draw(t, "has a header") {
			h := want.Header
			h.ClusterId, h.MemberId = rapid.Uint64().Draw(t, "cluster"), rapid.Uint64().Draw(t, "member")
			h.RaftTerm = rapid.Uint64().Draw(t, "term")
		} else {
			want.Header = nil
		}

		expectSameBytes(t, rangeMessage(want.Header, r), want)
		expectSameBytes(t, rangeStreamMessage(want.Header, r), &pb.RangeStreamResponse{RangeResponse: want})
	})
}

func expectSameBytes(t *rapid.T, direct directMessage, generated proto.Message) {
	want := must(proto.Marshal(generated))
	r := newResponse(direct)
	got := make([]byte, r.size)
	if err := r.marshalTo(got); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("got  %x, %v\nwant %x", got, err, want)
	}
	if got := must(proto.Marshal(asProto(direct).(proto.Message))); !bytes.Equal(got, want) {
		t.Fatalf("with the default codec, got %x\nwant %x", got, want)
	}
}

func BenchmarkEncodeRange(b *testing.B) {
	for _, keys := range []int{1, 1000} {
		var r kv.RangeResponse
		for i := range keys {
			r.KVs = append(r.KVs, kv.KeyValue{
				Key: fmt.Sprint("key/", i), Value: strings.Repeat("v", 100), CreateRevision: 700, ModRevision: 900, Version: 2,
			})
		}

		for name, convert := range map[string]func() any{
			"direct":    func() any { return rangeMessage(&pb.ResponseHeader{Revision: 900}, r) },
			"generated": func() any { return ResponseToWire(r) },
		} {
			b.Run(fmt.Sprintf("keys=%d/impl=%s", keys, name), func(b *testing.B) {
				buffer := make([]byte, 1<<20)
				for b.Loop() {
					encoded := newResponse(convert())
					_ = encoded.marshalTo(buffer[:encoded.size])
				}
			})
		}
	}
}
