package api

import (
	"context"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// errSingleMember is returned for every membership change, unless the backend is a ClusterBackend.
var errSingleMember = status.Error(codes.FailedPrecondition, ErrSingleMember.Error())

// clusterHeader returns the header of the Cluster service's responses, which has no revision.
func (s *service) clusterHeader() *pb.ResponseHeader { return s.headerAt(0) }

func membersToWire(members []Member) (list []*pb.Member) {
	for _, m := range members {
		list = append(list, &pb.Member{
			ID: m.ID, Name: m.Name, ClientURLs: m.ClientURLs, PeerURLs: m.PeerURLs, IsLearner: m.Learner,
		})
	}
	return list
}

func (s *service) MemberList(ctx context.Context, r *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	// Without a cluster, this server is the only member.
	list := []Member{{
		ID: s.backend.Identity().Member, Name: s.config.Name,
		ClientURLs: s.config.ClientURLs, PeerURLs: s.config.PeerURLs,
	}}
	var err error
	if s.cluster != nil {
		list, err = s.cluster.Members(ctx, r.Linearizable)
	}
	return &pb.MemberListResponse{Header: s.clusterHeader(), Members: membersToWire(list)}, err
}

func (s *service) MemberAdd(ctx context.Context, r *pb.MemberAddRequest) (*pb.MemberAddResponse, error) {
	if s.cluster == nil {
		return nil, errSingleMember
	}

	id, list, err := s.cluster.AddMember(ctx, r.PeerURLs, r.IsLearner)
	resp := &pb.MemberAddResponse{Header: s.clusterHeader(), Members: membersToWire(list)}
	if i := slices.IndexFunc(list, func(m Member) bool { return m.ID == id }); i >= 0 {
		resp.Member = &pb.Member{ID: id, PeerURLs: list[i].PeerURLs, IsLearner: r.IsLearner}
	}
	return resp, err
}

func (s *service) MemberRemove(
	ctx context.Context, r *pb.MemberRemoveRequest,
) (*pb.MemberRemoveResponse, error) {
	if s.cluster == nil {
		return nil, errSingleMember
	}
	list, err := s.cluster.RemoveMember(ctx, r.ID)
	return &pb.MemberRemoveResponse{Header: s.clusterHeader(), Members: membersToWire(list)}, err
}

func (s *service) MemberUpdate(
	ctx context.Context, r *pb.MemberUpdateRequest,
) (*pb.MemberUpdateResponse, error) {
	if s.cluster == nil {
		return nil, errSingleMember
	}
	list, err := s.cluster.UpdateMember(ctx, r.ID, r.PeerURLs)
	return &pb.MemberUpdateResponse{Header: s.clusterHeader(), Members: membersToWire(list)}, err
}

func (s *service) MemberPromote(
	ctx context.Context, r *pb.MemberPromoteRequest,
) (*pb.MemberPromoteResponse, error) {
	if s.cluster == nil {
		return nil, errSingleMember
	}
	list, err := s.cluster.PromoteMember(ctx, r.ID)
	return &pb.MemberPromoteResponse{Header: s.clusterHeader(), Members: membersToWire(list)}, err
}

// interceptedBy returns m with each call passed through b.Intercept.
func (m method) interceptedBy(b ClusterBackend) method {
	unary := m.unary
	stream := m.stream
	if unary != nil {
		m.unary = func(ctx context.Context, request any) (response any, err error) {
			_, isStatus := request.(*pb.StatusRequest)
			read, _ := request.(*pb.RangeRequest)
			call := Call{Method: m.name, Request: request, ServedByLearner: isStatus || read.GetSerializable()}
			err = b.Intercept(ctx, call, func(ctx context.Context) (err error) {
				response, err = unary(ctx, request)
				return err
			})
			return response, wireError(err)
		}
		return m
	}

	call := Call{Method: m.name, Stream: true, ServedByLearner: m.name == "Snapshot"}
	m.stream = func(s grpc.ServerStream) error {
		return wireError(b.Intercept(s.Context(), call, func(ctx context.Context) error {
			return stream(withContext(s, ctx))
		}))
	}
	return m
}

// withContext returns s with another context. A call stays a call, so that its handler can take grants.
func withContext(s grpc.ServerStream, ctx context.Context) grpc.ServerStream { //nolint:revive // the stream comes first
	if c, ok := s.(*call); ok {
		c.ctx = ctx
		return c
	}
	return contextStream{s, ctx}
}

// contextStream is a stream with another context.
type contextStream struct {
	grpc.ServerStream
	ctx context.Context // that of the stream
}

func (s contextStream) Context() context.Context { return s.ctx }
