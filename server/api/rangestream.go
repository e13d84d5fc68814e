package api

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/protoadapt"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
)

// rangeStreamMethod came with etcd 3.7. The types of 3.6, which this module requires so as not to force newer ones on its
// users, don't have it: so it is served apart, and its answers are encoded by hand.
const rangeStreamMethod = "/etcdserverpb.KV/RangeStream"

// A message of a stream ends after pageKeys keys or pageBytes bytes of keys and values, whichever comes first.
const (
	pageKeys  = 1000
	pageBytes = 512 << 10
)

// rangeStreamer returns an interceptor that serves RangeStream, whether the generated code knows it or not.
func rangeStreamer(b server.Backend) grpc.StreamServerInterceptor {
	s := &service{backend: b}
	return func(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
		if info.FullMethod != rangeStreamMethod {
			return next(srv, stream)
		}
		return s.rangeStream(stream)
	}
}

// unknownMethod answers calls of methods that are none.
func unknownMethod(_ any, stream grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(stream)
	return status.Errorf(codes.Unimplemented, "unknown method %s", method)
}

// rangeStream answers with parts that make up the response of Range. Header, More and Count come with the last one.
func (s *service) rangeStream(stream grpc.ServerStream) error {
	var r pb.RangeRequest
	if err := stream.RecvMsg(&r); err != nil {
		return err
	}
	answer, err := s.backend.Do(stream.Context(), RequestFromWire(&r))
	if err != nil {
		return wireError(err)
	}
	// The answer shares its bytes with the store. Only one part at a time is copied.
	rest := answer.(kv.RangeResponse)
	for n := pageLength(rest.KVs); n < len(rest.KVs); n = pageLength(rest.KVs) {
		if err := sendPart(stream, &pb.RangeResponse{Kvs: pairsToWire(rest.KVs[:n])}); err != nil {
			return err
		}
		rest.KVs = rest.KVs[n:]
	}
	last := ResponseToWire(rest).(*pb.RangeResponse)
	s.header(last.Header)
	return sendPart(stream, last)
}

// pageLength returns how many of the pairs go into the next message.
func pageLength(pairs []kv.KeyValue) (n int) {
	for bytes := 0; n < min(len(pairs), pageKeys) && bytes < pageBytes; n++ {
		bytes += len(pairs[n].Key) + len(pairs[n].Value)
	}
	return n
}

// sendPart sends a RangeStreamResponse, whose only field, number 1, is a RangeResponse.
func sendPart(stream grpc.ServerStream, part *pb.RangeResponse) error {
	data, err := marshal(part)
	if err != nil {
		return err
	}
	var message emptypb.Empty
	message.ProtoReflect().SetUnknown(protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), data))
	return stream.SendMsg(&message)
}

// marshal encodes a message of etcdserverpb, whichever generator made its type: that of etcd 3.6 or of 3.7.
func marshal(m protoadapt.MessageV1) ([]byte, error) { return proto.Marshal(protoadapt.MessageV2Of(m)) }
