package api

import (
	"context"
	"errors"
	"io"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/castaway-kv/castaway/kv"
)

// leaseService implements etcd's Lease gRPC service.
type leaseService struct {
	pb.UnimplementedLeaseServer
	service
}

func (s *leaseService) LeaseGrant(ctx context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	return execute[*pb.LeaseGrantResponse](ctx, &s.service, r)
}

func (s *leaseService) LeaseRevoke(ctx context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	return execute[*pb.LeaseRevokeResponse](ctx, &s.service, r)
}

func (s *leaseService) LeaseTimeToLive(
	ctx context.Context, r *pb.LeaseTimeToLiveRequest,
) (*pb.LeaseTimeToLiveResponse, error) {
	return execute[*pb.LeaseTimeToLiveResponse](ctx, &s.service, r)
}

func (s *leaseService) LeaseLeases(ctx context.Context, r *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error) {
	return execute[*pb.LeaseLeasesResponse](ctx, &s.service, r)
}

func (s *leaseService) LeaseKeepAlive(stream pb.Lease_LeaseKeepAliveServer) error {
	if s.cluster != nil {
		return s.cluster.KeepAlive(stream.Context(), func() (kv.LeaseID, error) {
			r, err := stream.Recv()
			return kv.LeaseID(r.GetID()), err
		}, func(r kv.LeaseKeepAliveResponse) error {
			resp := ResponseToWire(r).(*pb.LeaseKeepAliveResponse)
			s.fillHeader(resp.Header)
			return stream.Send(resp)
		})
	}
	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		resp, err := execute[*pb.LeaseKeepAliveResponse](stream.Context(), &s.service, r)
		if err != nil {
			return err
		}
		if err := stream.Send(resp); err != nil {
			return err
		}
	}
}
