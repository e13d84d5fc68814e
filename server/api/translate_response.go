package api

import (
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
)

// ResponseFromWire is the inverse of ResponseToWire for the response to a range, a put, a delete or a transaction. It
// panics for other types.
func ResponseFromWire(response any) kv.Response {
	header := func(h *pb.ResponseHeader) kv.Header { return kv.Header{Revision: kv.Revision(h.GetRevision())} }
	switch r := response.(type) {
	case *pb.RangeResponse:
		return kv.RangeResponse{Header: header(r.Header), KVs: pairsFromWire(r.Kvs), More: r.More, Count: r.Count}
	case *pb.PutResponse:
		return kv.PutResponse{Header: header(r.Header), PrevKV: pairFromWire(r.PrevKv)}
	case *pb.DeleteRangeResponse:
		return kv.DeleteRangeResponse{Header: header(r.Header), Deleted: r.Deleted, PrevKVs: pairsFromWire(r.PrevKvs)}
	case *pb.TxnResponse:
		responses := lists.Map(r.Responses, operationFromWire)
		return kv.TxnResponse{Header: header(r.Header), Succeeded: r.Succeeded, Responses: responses}
	default:
		panic(fmt.Sprintf("api: unknown response %T", response))
	}
}

// operationFromWire converts the result of one operation in a transaction from etcd's protobuf type.
func operationFromWire(op *pb.ResponseOp) kv.Response {
	switch r := op.Response.(type) {
	case *pb.ResponseOp_ResponseRange:
		return ResponseFromWire(r.ResponseRange)
	case *pb.ResponseOp_ResponsePut:
		return ResponseFromWire(r.ResponsePut)
	case *pb.ResponseOp_ResponseDeleteRange:
		return ResponseFromWire(r.ResponseDeleteRange)
	case *pb.ResponseOp_ResponseTxn:
		return ResponseFromWire(r.ResponseTxn)
	default:
		panic(fmt.Sprintf("api: %T in a transaction", op.Response))
	}
}

func pairsFromWire(pairs []*mvccpb.KeyValue) []kv.KeyValue {
	return lists.Map(pairs, func(p *mvccpb.KeyValue) kv.KeyValue { return *pairFromWire(p) })
}

func pairFromWire(pair *mvccpb.KeyValue) *kv.KeyValue {
	if pair == nil {
		return nil
	}
	return &kv.KeyValue{
		Key: string(pair.Key), Value: string(pair.Value), Lease: kv.LeaseID(pair.Lease), Version: pair.Version,
		CreateRevision: kv.Revision(pair.CreateRevision), ModRevision: kv.Revision(pair.ModRevision),
	}
}
