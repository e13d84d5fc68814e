package api

import (
	"context"
	"errors"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/coordination"
)

// The names of etcd's services.
const (
	lockService     = "v3lockpb.Lock"
	electionService = "v3electionpb.Election"
)

// coordinator implements etcd's Lock and Election services. The store's errors have the code Unknown, as in etcd, where
// these services are clients of the store.
type coordinator struct{ service }

var (
	errSessionExpired = status.Error(codes.Unknown, "mutex: session is expired")
	errNoLeader       = status.Error(codes.Unknown, "election: no leader")
	errNotLeader      = status.Error(codes.Unknown, "election: not leader")
	// errNoLeaderKey is returned when an Election request lacks the key that identifies the elected client.
	errNoLeaderKey = status.Error(codes.Unknown, `"leader" field must be provided`)
)

// lock implements the Lock RPC: it blocks until the caller holds the named lock.
func (s *coordinator) lock(ctx context.Context, r *coordination.LockRequest) (*coordination.LockResponse, error) {
	w, err := s.enqueue(ctx, string(r.Name), "", kv.LeaseID(r.Lease))
	if err != nil {
		return nil, err
	}
	if w.first {
		return &coordination.LockResponse{Header: s.header(w.enqueued), Key: []byte(w.key)}, nil
	}
	if err := s.awaitTurn(ctx, w); err != nil {
		return nil, err
	}
	resp, err := s.backend.Do(ctx, kv.RangeRequest{Span: kv.Span{Key: w.key}})
	if err != nil {
		s.leave(ctx, w)
		return nil, err
	}
	if found := resp.(kv.RangeResponse).KVs; len(found) == 0 || found[0].CreateRevision != w.created {
		return nil, errSessionExpired
	}
	return &coordination.LockResponse{Header: s.header(resp.At()), Key: []byte(w.key)}, nil
}

// unlock implements the Unlock RPC: it deletes the lock holder's key.
func (s *coordinator) unlock(ctx context.Context, r *coordination.UnlockRequest) (*coordination.DoneResponse, error) {
	resp, err := s.backend.Do(ctx, kv.DeleteRangeRequest{Span: kv.Span{Key: string(r.Key)}})
	if err != nil {
		return nil, err
	}
	return &coordination.DoneResponse{Header: s.header(resp.At())}, nil
}

// campaign implements the Election service's Campaign RPC: it blocks until all earlier candidates are gone. As in etcd,
// it then succeeds even if the caller's own lease has expired in the meantime.
func (s *coordinator) campaign(
	ctx context.Context, r *coordination.CampaignRequest,
) (*coordination.CampaignResponse, error) {
	value := string(r.Value)
	w, err := s.enqueue(ctx, string(r.Name), value, kv.LeaseID(r.Lease))
	if err != nil {
		return nil, err
	}
	if w.value != value { // the caller was already a candidate
		if _, err := s.updateValue(ctx, w, value); err != nil {
			s.leave(ctx, w)
			return nil, err
		}
	}
	if !w.first {
		if err := s.awaitTurn(ctx, w); err != nil {
			return nil, err
		}
	}
	return &coordination.CampaignResponse{Header: s.header(w.enqueued), Leader: &coordination.LeaderKey{
		Name: r.Name, Key: []byte(w.key), Rev: int64(w.created), Lease: int64(w.lease),
	}}, nil
}

// resume returns the candidate that a client's request names.
func (s *coordinator) resume(ctx context.Context, key *coordination.LeaderKey) (w waiter, err error) {
	if key == nil {
		return w, errNoLeaderKey
	}
	w = waiter{key: string(key.Key), created: kv.Revision(key.Rev)}
	w.lease, err = s.session(ctx, kv.LeaseID(key.Lease))
	return w, err
}

// proclaim implements the Election service's Proclaim RPC: the elected client updates its value.
func (s *coordinator) proclaim(
	ctx context.Context, r *coordination.ProclaimRequest,
) (*coordination.DoneResponse, error) {
	w, err := s.resume(ctx, r.Leader)
	if err != nil {
		return nil, err
	}
	at, err := s.updateValue(ctx, w, string(r.Value))
	if err != nil {
		return nil, err
	}
	return &coordination.DoneResponse{Header: s.header(at)}, nil
}

// updateValue changes a candidate's value, and returns the revision of the change. It returns errNotLeader if the
// candidate's key is gone.
func (s *coordinator) updateValue(ctx context.Context, w waiter, value string) (kv.Revision, error) {
	resp, err := s.backend.Do(ctx, w.ifQueued(kv.PutRequest{Key: w.key, Value: value, Lease: w.lease}))
	if err != nil {
		return 0, err
	}
	if !resp.(kv.TxnResponse).Succeeded {
		return 0, errNotLeader
	}
	return resp.At(), nil
}

// resign implements the Election service's Resign RPC: it deletes the elected client's key, if that still exists.
func (s *coordinator) resign(ctx context.Context, r *coordination.ResignRequest) (*coordination.DoneResponse, error) {
	w, err := s.resume(ctx, r.Leader)
	if err != nil {
		return nil, err
	}
	resp, err := s.backend.Do(ctx, w.deletion())
	if err != nil {
		return nil, err
	}
	return &coordination.DoneResponse{Header: s.header(resp.At())}, nil
}

// leader implements the Election service's Leader RPC: it returns the elected client's key and value.
func (s *coordinator) leader(ctx context.Context, r *coordination.LeaderRequest) (*coordination.LeaderResponse, error) {
	resp, err := s.backend.Do(ctx, firstInQueue(string(r.Name)))
	if err != nil {
		return nil, err
	}
	found := resp.(kv.RangeResponse)
	if len(found.KVs) == 0 {
		return nil, errNoLeader
	}
	return s.leaderResponse(found.Revision, &found.KVs[0]), nil
}

// serveObserve implements the Election service's Observe RPC: it streams every leader and each of its values, in order.
// As in etcd, the stream ends without an error if it has fallen behind a compaction.
func (s *coordinator) serveObserve(stream grpc.ServerStream) error {
	var r coordination.LeaderRequest
	if err := stream.RecvMsg(&r); err != nil {
		return err
	}
	var err error
	for at := kv.Revision(0); err == nil; {
		at, err = s.observeLeader(stream, string(r.Name), at)
	}
	if errors.Is(err, kv.ErrCompacted) {
		return nil
	}
	return err
}

// observeLeader sends the values of the leader at a revision (0 for the current one), or else of the next leader. It
// returns the revision at which that leader's key was deleted.
func (s *coordinator) observeLeader(stream grpc.ServerStream, election string, at kv.Revision) (kv.Revision, error) {
	ctx, read := stream.Context(), firstInQueue(election)
	read.Revision = at
	resp, err := s.backend.Do(ctx, read)
	if err != nil {
		return 0, err
	}
	if at == 0 {
		at = resp.At()
	}
	var leader kv.KeyValue
	if found := resp.(kv.RangeResponse).KVs; len(found) > 0 {
		leader = found[0]
	} else { // without candidates, the next event is the put of one
		err = s.follow(ctx, read.Span, at+1, func(_ kv.Revision, e *kv.Event) (bool, error) {
			leader, at = e.KV, e.KV.ModRevision
			return e.Kind == kv.EventDelete, nil
		})
	}
	if err == nil {
		err = stream.SendMsg(s.leaderResponse(at, &leader))
	}
	if err != nil {
		return 0, err
	}
	err = s.follow(ctx, kv.Span{Key: leader.Key}, at+1, func(revision kv.Revision, e *kv.Event) (bool, error) {
		if at = e.KV.ModRevision; e.Kind == kv.EventDelete {
			return false, nil
		}
		return true, stream.SendMsg(s.leaderResponse(revision, &e.KV))
	})
	return at, err
}

// leaderResponse builds the Election service's response from the elected client's key and value.
func (s *coordinator) leaderResponse(at kv.Revision, leader *kv.KeyValue) *coordination.LeaderResponse {
	return &coordination.LeaderResponse{Header: s.header(at), Kv: &coordination.KeyValue{
		Key: readOnlyBytes(leader.Key), Value: readOnlyBytes(leader.Value),
		Lease: int64(leader.Lease), Version: leader.Version,
		CreateRevision: int64(leader.CreateRevision), ModRevision: int64(leader.ModRevision),
	}}
}

// header returns the header of a response that reflects a revision.
func (s *coordinator) header(at kv.Revision) *coordination.Header {
	h := s.newHeader()
	return &coordination.Header{ClusterId: h.ClusterId, MemberId: h.MemberId, Revision: int64(at), RaftTerm: h.RaftTerm}
}
