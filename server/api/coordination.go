package api

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/coordination"
)

// coordinator serves etcd's locks and elections. Its errors have no code but Unknown, as with etcd, where the services are
// clients of the store.
type coordinator struct{ service }

var errNoLeaderKey = status.Error(codes.Unknown, `"leader" field must be provided`)

func (s *coordinator) lock(ctx context.Context, r *coordination.LockRequest) (*coordination.LockResponse, error) {
	c, err := s.enter(ctx, string(r.Name), "", kv.LeaseID(r.Lease))
	if err == nil {
		err = s.win(ctx, string(r.Name), c)
	}
	if err != nil {
		return nil, err
	}
	return &coordination.LockResponse{Header: s.done().Header, Key: []byte(c.key)}, nil
}

func (s *coordinator) unlock(ctx context.Context, r *coordination.UnlockRequest) (*coordination.DoneResponse, error) {
	_, err := s.backend.Do(ctx, kv.DeleteRangeRequest{Span: kv.Span{Key: string(r.Key)}})
	return s.done(), err
}

func (s *coordinator) campaign(ctx context.Context, r *coordination.CampaignRequest) (*coordination.CampaignResponse, error) {
	c, err := s.enter(ctx, string(r.Name), string(r.Value), kv.LeaseID(r.Lease))
	if err == nil {
		err = s.win(ctx, string(r.Name), c)
	}
	if err != nil {
		return nil, err
	}
	return &coordination.CampaignResponse{Header: s.done().Header, Leader: &coordination.LeaderKey{
		Name: r.Name, Key: []byte(c.key), Rev: int64(c.created), Lease: int64(c.lease),
	}}, nil
}

func (s *coordinator) proclaim(ctx context.Context, r *coordination.ProclaimRequest) (*coordination.DoneResponse, error) {
	if r.Leader == nil {
		return nil, errNoLeaderKey
	}
	key := string(r.Leader.Key)
	err := s.asLeader(ctx, key, r.Leader.Rev, kv.PutRequest{Key: key, Value: string(r.Value), Lease: kv.LeaseID(r.Leader.Lease)})
	return s.done(), err
}

func (s *coordinator) resign(ctx context.Context, r *coordination.ResignRequest) (*coordination.DoneResponse, error) {
	if r.Leader == nil {
		return nil, errNoLeaderKey
	}
	key := string(r.Leader.Key)
	err := s.asLeader(ctx, key, r.Leader.Rev, kv.DeleteRangeRequest{Span: kv.Span{Key: key}})
	if err == errDeposed { //nolint:errorlint // it is returned as it is
		err = nil // somebody else leads already
	}
	return s.done(), err
}

func (s *coordinator) findLeader(ctx context.Context, r *coordination.LeaderRequest) (*coordination.LeaderResponse, error) {
	found, _, err := s.leader(ctx, string(r.Name))
	switch {
	case err != nil:
		return nil, err
	case found == nil:
		return nil, errNoLeader
	}
	return s.leads(found), nil
}

// observe sends each leader, and each value that one proclaims.
func (s *coordinator) observe(ctx context.Context, r *coordination.LeaderRequest, send func(*coordination.LeaderResponse) error) error {
	last := kv.Revision(0)
	for {
		found, at, err := s.leader(ctx, string(r.Name))
		if err != nil {
			return err
		}
		if found != nil && found.ModRevision != last {
			last = found.ModRevision
			if err := send(s.leads(found)); err != nil {
				return err
			}
		}
		if err := s.awaitChange(ctx, kv.Prefix(string(r.Name)+"/"), at+1); err != nil {
			return err
		}
	}
}

func (s *coordinator) leads(found *kv.KeyValue) *coordination.LeaderResponse {
	return &coordination.LeaderResponse{Header: s.done().Header, Kv: &coordination.KeyValue{
		Key: []byte(found.Key), Value: []byte(found.Value), Lease: int64(found.Lease), Version: found.Version,
		CreateRevision: int64(found.CreateRevision), ModRevision: int64(found.ModRevision),
	}}
}

// done returns an answer with a header only.
func (s *coordinator) done() *coordination.DoneResponse {
	h := s.newHeader()
	return &coordination.DoneResponse{Header: &coordination.Header{
		ClusterId: h.ClusterId, MemberId: h.MemberId, Revision: h.Revision, RaftTerm: h.RaftTerm,
	}}
}

// register registers the services under etcd's names.
func (s *coordinator) register(g *grpc.Server) {
	g.RegisterService(&grpc.ServiceDesc{ServiceName: "v3lockpb.Lock", HandlerType: (*any)(nil), Methods: []grpc.MethodDesc{
		method("/v3lockpb.Lock/", "Lock", s.lock), method("/v3lockpb.Lock/", "Unlock", s.unlock),
	}}, s)
	g.RegisterService(&grpc.ServiceDesc{
		ServiceName: "v3electionpb.Election", HandlerType: (*any)(nil),
		Methods: []grpc.MethodDesc{
			method("/v3electionpb.Election/", "Campaign", s.campaign), method("/v3electionpb.Election/", "Proclaim", s.proclaim),
			method("/v3electionpb.Election/", "Leader", s.findLeader), method("/v3electionpb.Election/", "Resign", s.resign),
		},
		Streams: []grpc.StreamDesc{{StreamName: "Observe", ServerStreams: true, Handler: func(_ any, stream grpc.ServerStream) error {
			var r coordination.LeaderRequest
			if err := stream.RecvMsg(&r); err != nil {
				return err
			}
			return s.observe(stream.Context(), &r, func(m *coordination.LeaderResponse) error { return stream.SendMsg(m) })
		}}},
	}, s)
}

// method describes a method of a gRPC service.
func method[Q, A any](service, name string, do func(context.Context, *Q) (*A, error)) grpc.MethodDesc {
	return grpc.MethodDesc{MethodName: name, Handler: func(srv any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
		request := new(Q)
		if err := decode(request); err != nil {
			return nil, err
		}
		if intercept == nil {
			return do(ctx, request)
		}
		return intercept(ctx, request, &grpc.UnaryServerInfo{Server: srv, FullMethod: service + name},
			func(ctx context.Context, r any) (any, error) { return do(ctx, r.(*Q)) })
	}}
}
