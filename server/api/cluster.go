package api

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/server"
)

// errSingleMember is returned for every membership change.
var errSingleMember = status.Error(codes.FailedPrecondition, server.ErrSingleMember.Error())

// clusterService implements etcd's Cluster gRPC service. It lists members, and rejects membership changes.
type clusterService struct {
	pb.UnimplementedClusterServer
	service
}

func (s *clusterService) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	id := s.backend.Identity()
	list := []server.Member{{ID: id.Member, Name: s.config.Name, ClientURLs: s.config.ClientURLs}}
	if peer, ok := s.backend.(server.ClusterBackend); ok {
		list = peer.Members()
	}
	resp := &pb.MemberListResponse{
		Header: s.fillHeader(&pb.ResponseHeader{}),
	}
	for _, m := range list {
		resp.Members = append(resp.Members, &pb.Member{
			ID: m.ID, Name: m.Name, ClientURLs: m.ClientURLs, PeerURLs: []string{server.PeerURL}, IsLearner: m.Learner,
		})
	}
	return resp, nil
}

func (*clusterService) MemberAdd(context.Context, *pb.MemberAddRequest) (*pb.MemberAddResponse, error) {
	return nil, errSingleMember
}

func (*clusterService) MemberRemove(context.Context, *pb.MemberRemoveRequest) (*pb.MemberRemoveResponse, error) {
	return nil, errSingleMember
}

func (*clusterService) MemberUpdate(context.Context, *pb.MemberUpdateRequest) (*pb.MemberUpdateResponse, error) {
	return nil, errSingleMember
}

func (*clusterService) MemberPromote(context.Context, *pb.MemberPromoteRequest) (*pb.MemberPromoteResponse, error) {
	return nil, errSingleMember
}
