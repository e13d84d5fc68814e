package compat

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

func run(t *testing.T, requests ...proto.Message) {
	t.Helper()
	var p Program
	for _, r := range requests {
		p = append(p, Step{Request: r})
	}
	if err := Compare(t, p); err != nil {
		text := err.Error()
		t.Fatalf("%s ...", text[:min(len(text), 1000)])
	}
}

// TestRequestSizes sends requests around the limit of 1.5 MiB. Just where it is
// depends on the encoding, by some bytes.
func TestRequestSizes(t *testing.T) {
	t.Parallel()
	const room = 64
	var requests []proto.Message
	for _, n := range []int{maxRequestBytes - room, maxRequestBytes + room} {
		large := bytes.Repeat([]byte("x"), n)
		put := &pb.PutRequest{Key: []byte("a"), Value: large}
		requests = append(
			requests,
			put,
			&pb.PutRequest{Key: large},
			&pb.RangeRequest{Key: large},
			&pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: put}}}},
			&pb.TxnRequest{Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: put}}}},
			&pb.TxnRequest{
				Success: []*pb.RequestOp{
					{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: large}}},
				},
			},
			&pb.DeleteRangeRequest{Key: []byte("a"), RangeEnd: large},
		)
	}
	run(t, requests...)
}

// TestFragments has a response of one revision that is longer than 2 MiB: three
// keys of 1 MB each, deleted with their previous values.
func TestFragments(t *testing.T) {
	t.Parallel()
	var requests []proto.Message
	for i := range 3 {
		requests = append(requests, &pb.PutRequest{
			Key: fmt.Append(nil, i), Value: bytes.Repeat([]byte("x"), 1_000_000),
		})
	}

	for _, fragment := range []bool{true, false} {
		requests = append(requests,
			&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
				Key: []byte{0}, RangeEnd: []byte{0}, PrevKv: true, Fragment: fragment,
			}}})
	}
	run(t, append(requests, &pb.DeleteRangeRequest{Key: []byte{0}, RangeEnd: []byte{0}})...)
}

// TestCatchUp has 2,500 revisions for the watch with which every comparison ends. etcd needs three responses for them.
func TestCatchUp(t *testing.T) {
	t.Parallel()
	var requests []proto.Message
	for i := range 2500 {
		requests = append(requests, &pb.PutRequest{Key: fmt.Append(nil, i%7), Value: fmt.Append(nil, i)})
	}
	run(t, requests...)
}

// TestCatchUpInSteps has few revisions, but more events than our store reads in one step.
func TestCatchUpInSteps(t *testing.T) {
	t.Parallel()
	txn := new(pb.TxnRequest)
	for i := range 100 {
		put := &pb.PutRequest{Key: fmt.Append(nil, i)}
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	}
	deleteAll := &pb.DeleteRangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}
	run(t, slices.Repeat([]proto.Message{txn, deleteAll}, 30)...)
}

// Only whole revisions in their order are joined, so that a wrong split or a repeated event remains a difference.
func TestJoinBatches(t *testing.T) {
	var o Outcome
	for _, revision := range []int64{2, 3, 3, 2} {
		o.deliver(0, &pb.WatchResponse{Events: []*mvccpb.Event{{Kv: &mvccpb.KeyValue{ModRevision: revision}}}})
	}
	if joined := o.joinBatches(); len(joined.Deliveries) != 3 || len(joined.Deliveries[0].Events) != 2 {
		t.Errorf("got\n%s\nwant only the first two responses joined", joined)
	}
}
