package api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// kvService implements etcd's KV gRPC service.
type kvService struct {
	pb.UnimplementedKVServer
	service
}

func (s *kvService) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	return execute[*pb.RangeResponse](ctx, &s.service, r)
}

func (s *kvService) Put(ctx context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	return execute[*pb.PutResponse](ctx, &s.service, r)
}

func (s *kvService) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	return execute[*pb.DeleteRangeResponse](ctx, &s.service, r)
}

func (s *kvService) Txn(ctx context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	return execute[*pb.TxnResponse](ctx, &s.service, r)
}

func (s *kvService) Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	return execute[*pb.CompactionResponse](ctx, &s.service, r)
}
