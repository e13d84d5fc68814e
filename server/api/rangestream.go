package api

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/castaway-kv/castaway/kv"
)

// A RangeStream message ends after maxPageKeys keys or maxPageBytes bytes of keys and values, whichever comes first.
const (
	maxPageKeys  = 1000
	maxPageBytes = 512 << 10
)

// rangeStream streams a Range response in pages. Only the last one has Header, More and Count.
//
// The method was added in etcd 3.7. This module requires only the 3.6 API, so as not to force an upgrade on its users.
// The responses are therefore encoded manually.
func (s *service) rangeStream(stream grpc.ServerStream) error {
	var r pb.RangeRequest
	if err := stream.RecvMsg(&r); err != nil {
		return err
	}

	// The result aliases the store's strings, so only one page at a time is copied.
	read := func() (kv.RangeResponse, int64, error) {
		resp, err := s.backend.Do(stream.Context(), RequestFromWire(&r))
		result, _ := resp.(kv.RangeResponse)
		return result, int64(1+len(result.KVs)) * pairBytes, err
	}
	var rest kv.RangeResponse
	var err error
	// A stream that was set up by Register is not a call, and has no budgets.
	if c, limited := stream.(*call); limited {
		rest, c.slot, err = scan(c.Context(), &c.server.budgets, c.conn, read)
	} else {
		rest, _, err = read()
	}
	if err != nil {
		return err
	}

	for n := pageLength(rest.KVs); n < len(rest.KVs); n = pageLength(rest.KVs) {
		if err := sendPage(stream, &pb.RangeResponse{Kvs: pairsToWire(rest.KVs[:n])}); err != nil {
			return err
		}
		rest.KVs = rest.KVs[n:]
	}
	return sendPage(stream, s.toWire(rest))
}

// pageLength returns how many of pairs fit in the next RangeStream message.
func pageLength(pairs []kv.KeyValue) (n int) {
	for bytes := 0; n < min(len(pairs), maxPageKeys) && bytes < maxPageBytes; n++ {
		bytes += len(pairs[n].Key) + len(pairs[n].Value)
	}
	return n
}

// sendPage sends a RangeStreamResponse, whose only field, number 1, is a RangeResponse.
func sendPage(stream grpc.ServerStream, part any) error {
	r := newResponse(part)
	tag := protowire.AppendTag(nil, 1, protowire.BytesType)
	return sendEncoded(stream, protowire.AppendVarint(tag, uint64(r.size)), r)
}
