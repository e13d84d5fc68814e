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

func TestKeyResponseEncoding(t *testing.T) {
	asResponse := func(r any) kv.Response { return r.(kv.Response) }
	operations := rapid.Map(rapid.OneOf(
		rapid.Make[kv.RangeResponse]().AsAny(), rapid.Make[kv.PutResponse]().AsAny(), rapid.Make[kv.DeleteRangeResponse]().AsAny(),
	), asResponse)
	transactions := rapid.Custom(func(t *rapid.T) kv.Response {
		return kv.TxnResponse{
			Header: rapid.Make[kv.Header]().Draw(t, "header"), Succeeded: rapid.Bool().Draw(t, "succeeded"),
			Responses: rapid.SliceOf(operations).Draw(t, "operations"),
		}
	})

	rapid.Check(t, func(t *rapid.T) {
		r := rapid.OneOf(operations, transactions).Draw(t, "response")
		if nested := (kv.TxnResponse{Responses: []kv.Response{r, kv.TxnResponse{}}}); !isDirect(r) || isDirect(nested) {
			t.Fatalf("isDirect is wrong")
		}

		want := ResponseToWire(r).(proto.Message)
		h := want.(interface{ GetHeader() *pb.ResponseHeader }).GetHeader()
		h.ClusterId, h.MemberId = rapid.Uint64().Draw(t, "cluster"), rapid.Uint64().Draw(t, "member")
		h.RaftTerm = rapid.Uint64().Draw(t, "term")
		expectSameBytes(t, keyMessage(h, r), want)

		if page, ok := want.(*pb.RangeResponse); ok {
			expectSameBytes(t, rangeStreamMessage(h, r), &pb.RangeStreamResponse{RangeResponse: page})
			page.Header = nil
			expectSameBytes(t, rangeStreamMessage(nil, r), &pb.RangeStreamResponse{RangeResponse: page})
		}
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
			"direct":    func() any { return keyMessage(&pb.ResponseHeader{Revision: 900}, r) },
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
