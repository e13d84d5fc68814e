package api

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/coordination"
)

// coordinator implements etcd's Lock and Election services. All its errors have the code Unknown, as in etcd, where
// these services are clients of the store.
type coordinator struct{ service }

// errNoLeaderKey is returned when an Election request lacks the key that identifies the elected client.
var errNoLeaderKey = status.Error(codes.Unknown, `"leader" field must be provided`)

// lock implements the Lock RPC: it blocks until the caller holds the named lock.
func (s *coordinator) lock(ctx context.Context, r *coordination.LockRequest) (*coordination.LockResponse, error) {
	c, err := s.enqueue(ctx, string(r.Name), "", kv.LeaseID(r.Lease))
	if err == nil {
		err = s.acquire(ctx, string(r.Name), c)
	}
	if err != nil {
		return nil, err
	}
	return &coordination.LockResponse{Header: s.emptyResponse().Header, Key: []byte(c.key)}, nil
}

// unlock implements the Unlock RPC: it deletes the lock holder's key.
func (s *coordinator) unlock(ctx context.Context, r *coordination.UnlockRequest) (*coordination.DoneResponse, error) {
	_, err := s.backend.Do(ctx, kv.DeleteRangeRequest{Span: kv.Span{Key: string(r.Key)}})
	return s.emptyResponse(), err
}

// campaign implements the Election service's Campaign RPC: it blocks until the caller is elected.
func (s *coordinator) campaign(
	ctx context.Context, r *coordination.CampaignRequest,
) (*coordination.CampaignResponse, error) {
	c, err := s.enqueue(ctx, string(r.Name), string(r.Value), kv.LeaseID(r.Lease))
	if err == nil {
		err = s.acquire(ctx, string(r.Name), c)
	}
	if err != nil {
		return nil, err
	}
	return &coordination.CampaignResponse{Header: s.emptyResponse().Header, Leader: &coordination.LeaderKey{
		Name: r.Name, Key: []byte(c.key), Rev: int64(c.created), Lease: int64(c.lease),
	}}, nil
}

// proclaim implements the Election service's Proclaim RPC: the elected client updates its value.
func (s *coordinator) proclaim(
	ctx context.Context, r *coordination.ProclaimRequest,
) (*coordination.DoneResponse, error) {
	if r.Leader == nil {
		return nil, errNoLeaderKey
	}
	key := string(r.Leader.Key)
	put := kv.PutRequest{Key: key, Value: string(r.Value), Lease: kv.LeaseID(r.Leader.Lease)}
	err := s.executeIfLeader(ctx, key, r.Leader.Rev, put)
	return s.emptyResponse(), err
}

// resign implements the Election service's Resign RPC: it deletes the elected client's key.
func (s *coordinator) resign(ctx context.Context, r *coordination.ResignRequest) (*coordination.DoneResponse, error) {
	if r.Leader == nil {
		return nil, errNoLeaderKey
	}
	key := string(r.Leader.Key)
	err := s.executeIfLeader(ctx, key, r.Leader.Rev, kv.DeleteRangeRequest{Span: kv.Span{Key: key}})
	if err == errNotLeader { //nolint:errorlint // it is never wrapped
		err = nil // another client is already the leader
	}
	return s.emptyResponse(), err
}

// findLeader implements the Election service's Leader RPC: it returns the elected client's key and value.
func (s *coordinator) findLeader(
	ctx context.Context, r *coordination.LeaderRequest,
) (*coordination.LeaderResponse, error) {
	found, _, err := s.leader(ctx, string(r.Name))
	switch {
	case err != nil:
		return nil, err
	case found == nil:
		return nil, errNoLeader
	}
	return s.leaderResponse(found), nil
}

// observe implements the Election service's Observe RPC: it streams every change of the elected client or its value.
func (s *coordinator) observe(
	ctx context.Context, r *coordination.LeaderRequest, send func(*coordination.LeaderResponse) error,
) error {
	last := kv.Revision(0)
	for {
		found, at, err := s.leader(ctx, string(r.Name))
		if err != nil {
			return err
		}
		if found != nil && found.ModRevision != last {
			last = found.ModRevision
			if err := send(s.leaderResponse(found)); err != nil {
				return err
			}
		}
		if err := s.awaitChange(ctx, kv.Prefix(string(r.Name)+"/"), at+1); err != nil {
			return err
		}
	}
}

// leaderResponse builds the Election service's response from the elected client's key and value.
func (s *coordinator) leaderResponse(leaderKey *kv.KeyValue) *coordination.LeaderResponse {
	return &coordination.LeaderResponse{Header: s.emptyResponse().Header, Kv: &coordination.KeyValue{
		Key: []byte(leaderKey.Key), Value: []byte(leaderKey.Value),
		Lease: int64(leaderKey.Lease), Version: leaderKey.Version,
		CreateRevision: int64(leaderKey.CreateRevision), ModRevision: int64(leaderKey.ModRevision),
	}}
}

// emptyResponse returns a response that has only a header.
func (s *coordinator) emptyResponse() *coordination.DoneResponse {
	h := s.newHeader()
	return &coordination.DoneResponse{Header: &coordination.Header{
		ClusterId: h.ClusterId, MemberId: h.MemberId, Revision: h.Revision, RaftTerm: h.RaftTerm,
	}}
}

// register registers the Lock and Election services on g, under etcd's service names.
func (s *coordinator) register(g *grpc.Server) {
	const lock, election = "v3lockpb.Lock", "v3electionpb.Election"
	g.RegisterService(&grpc.ServiceDesc{
		ServiceName: lock, HandlerType: (*any)(nil),
		Methods: []grpc.MethodDesc{unaryMethod(lock, "Lock", s.lock), unaryMethod(lock, "Unlock", s.unlock)},
	}, s)
	g.RegisterService(&grpc.ServiceDesc{
		ServiceName: election, HandlerType: (*any)(nil),
		Methods: []grpc.MethodDesc{
			unaryMethod(election, "Campaign", s.campaign), unaryMethod(election, "Proclaim", s.proclaim),
			unaryMethod(election, "Leader", s.findLeader), unaryMethod(election, "Resign", s.resign),
		},
		Streams: []grpc.StreamDesc{{StreamName: "Observe", ServerStreams: true, Handler: s.serveObserve}},
	}, s)
}

// serveObserve is the gRPC stream handler of the Election service's Observe RPC.
func (s *coordinator) serveObserve(_ any, stream grpc.ServerStream) error {
	var r coordination.LeaderRequest
	if err := stream.RecvMsg(&r); err != nil {
		return err
	}
	return s.observe(stream.Context(), &r, func(m *coordination.LeaderResponse) error { return stream.SendMsg(m) })
}

// unaryMethod builds the descriptor of a unary gRPC method, as protoc-gen-go-grpc would.
func unaryMethod[Q, A any](service, name string, do func(context.Context, *Q) (*A, error)) grpc.MethodDesc {
	fullMethod := "/" + service + "/" + name
	handler := func(
		srv any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor,
	) (any, error) {
		request := new(Q)
		if err := decode(request); err != nil {
			return nil, err
		}
		if intercept == nil {
			return do(ctx, request)
		}
		return intercept(ctx, request, &grpc.UnaryServerInfo{Server: srv, FullMethod: fullMethod},
			func(ctx context.Context, r any) (any, error) { return do(ctx, r.(*Q)) })
	}
	return grpc.MethodDesc{MethodName: name, Handler: handler}
}
