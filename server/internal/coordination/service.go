// Package coordination implements the Lock and Election services of etcd, and has their messages.
package coordination

import (
	"context"
	"errors"
	"unsafe"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/queue"
	"github.com/castaway-kv/castaway/server/backend"
)

// The names of etcd's services.
const (
	LockService     = "v3lockpb.Lock"
	ElectionService = "v3electionpb.Election"
)

// Service implements etcd's Lock and Election services. The store's errors have the code Unknown, as in etcd, where
// these services are clients of the store.
type Service struct {
	backend  backend.Backend
	stopping context.Context
	// scan executes a request that reads a whole queue, which can have any number of keys.
	scan func(context.Context, kv.Request) (kv.Response, error)
}

// NewService returns the services of a backend. When stopping ends, calls that wait for their turn fail. scan replaces
// b.Do for the requests that may visit many keys, so that it can limit them.
func NewService(
	stopping context.Context, b backend.Backend, scan func(context.Context, kv.Request) (kv.Response, error),
) *Service {
	return &Service{b, stopping, scan}
}

// The errors of the services, as etcd sends them.
var (
	ErrSessionExpired = status.Error(codes.Unknown, "mutex: session is expired")
	ErrNoLeader       = status.Error(codes.Unknown, "election: no leader")
	ErrNotLeader      = status.Error(codes.Unknown, "election: not leader")
	// ErrNoLeaderKey is returned when an Election request lacks the key that identifies the elected client.
	ErrNoLeaderKey = status.Error(codes.Unknown, `"leader" field must be provided`)
)

// Lock implements the Lock RPC: it blocks until the caller holds the named lock.
func (s *Service) Lock(ctx context.Context, r *LockRequest) (*LockResponse, error) {
	w, _, err := s.enqueue(ctx, string(r.Name), "", kv.LeaseID(r.Lease))
	if err != nil {
		return nil, err
	}
	// First means that the queue had nobody ahead of the caller.
	if w.First {
		return &LockResponse{Header: s.header(w.Enqueued), Key: []byte(w.Key)}, nil
	}

	if err := s.awaitTurn(ctx, w, r); err != nil {
		return nil, err
	}

	// The lease may have expired during the wait, and taken the key with it.
	resp, err := s.backend.Do(ctx, kv.Get(w.Key))
	if err != nil {
		s.leave(ctx, w)
		return nil, err
	}
	if found := resp.(kv.RangeResponse).KVs; len(found) == 0 || found[0].CreateRevision != w.Created {
		return nil, ErrSessionExpired
	}
	return &LockResponse{Header: s.header(resp.At()), Key: []byte(w.Key)}, nil
}

// Unlock implements the Unlock RPC: it deletes the lock holder's key.
func (s *Service) Unlock(ctx context.Context, r *UnlockRequest) (*DoneResponse, error) {
	return s.execute(ctx, kv.Delete(string(r.Key)))
}

// execute runs a request whose response has only a header.
func (s *Service) execute(ctx context.Context, request kv.Request) (*DoneResponse, error) {
	resp, err := s.backend.Do(ctx, request)
	if err != nil {
		return nil, err
	}
	return &DoneResponse{Header: s.header(resp.At())}, nil
}

// Campaign implements the Election service's Campaign RPC: it blocks until all earlier candidates are gone. As in etcd,
// it then succeeds even if the caller's own lease has expired in the meantime.
func (s *Service) Campaign(ctx context.Context, r *CampaignRequest) (*CampaignResponse, error) {
	value := string(r.Value)
	w, stored, err := s.enqueue(ctx, string(r.Name), value, kv.LeaseID(r.Lease))
	if err != nil {
		return nil, err
	}

	if stored != value { // the caller was already a candidate
		if _, err := s.updateValue(ctx, w.Waiter, value); err != nil {
			s.leave(ctx, w)
			return nil, err
		}
	}
	if !w.First {
		if err := s.awaitTurn(ctx, w, r); err != nil {
			return nil, err
		}
	}

	return &CampaignResponse{Header: s.header(w.Enqueued), Leader: &LeaderKey{
		Name: []byte(w.Queue), Key: []byte(w.Key), Rev: int64(w.Created), Lease: int64(w.Lease),
	}}, nil
}

// resume returns the candidate that a client's request names.
func (s *Service) resume(ctx context.Context, key *LeaderKey) (w queue.Waiter, err error) {
	if key == nil {
		return w, ErrNoLeaderKey
	}

	w = queue.Waiter{Key: string(key.Key), Created: kv.Revision(key.Rev)}
	w.Lease, err = s.session(ctx, kv.LeaseID(key.Lease))
	return w, err
}

// Proclaim implements the Election service's Proclaim RPC: the elected client updates its value.
func (s *Service) Proclaim(ctx context.Context, r *ProclaimRequest) (*DoneResponse, error) {
	w, err := s.resume(ctx, r.Leader)
	if err != nil {
		return nil, err
	}

	at, err := s.updateValue(ctx, w, string(r.Value))
	if err != nil {
		return nil, err
	}
	return &DoneResponse{Header: s.header(at)}, nil
}

// updateValue changes a candidate's value, and returns the revision of the change. It returns ErrNotLeader if the
// candidate's key is gone.
func (s *Service) updateValue(ctx context.Context, w queue.Waiter, value string) (kv.Revision, error) {
	resp, err := s.backend.Do(ctx, w.IfQueued(kv.PutRequest{Key: w.Key, Value: value, Lease: w.Lease}))
	if err != nil {
		return 0, err
	}
	if !resp.(kv.TxnResponse).Succeeded {
		return 0, ErrNotLeader
	}
	return resp.At(), nil
}

// Resign implements the Election service's Resign RPC: it deletes the elected client's key, if that still exists.
func (s *Service) Resign(ctx context.Context, r *ResignRequest) (*DoneResponse, error) {
	w, err := s.resume(ctx, r.Leader)
	if err != nil {
		return nil, err
	}

	return s.execute(ctx, w.Leave())
}

// Leader implements the Election service's Leader RPC: it returns the elected client's key and value.
func (s *Service) Leader(ctx context.Context, r *LeaderRequest) (*LeaderResponse, error) {
	resp, err := s.scan(ctx, queue.Head(string(r.Name)))
	if err != nil {
		return nil, err
	}

	found := resp.(kv.RangeResponse)
	if len(found.KVs) == 0 {
		return nil, ErrNoLeader
	}
	return s.leaderResponse(found.Revision, &found.KVs[0]), nil
}

// leaderStream is the stream of an Observe call.
type leaderStream = grpc.ServerStreamingServer[LeaderResponse]

// Observe implements the Election service's Observe RPC: it streams every leader and each of its values, in order.
// As in etcd, the stream ends without an error if it has fallen behind a compaction.
func (s *Service) Observe(r *LeaderRequest, stream leaderStream) error {
	var err error
	// Begin with the current leader (revision 0), and continue from where each one's key was deleted.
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
func (s *Service) observeLeader(stream leaderStream, election string, at kv.Revision) (kv.Revision, error) {
	ctx := stream.Context()
	read := queue.Head(election)
	read.Revision = at
	resp, err := s.scan(ctx, read)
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
			leader = e.KV
			at = e.KV.ModRevision
			return e.Kind == kv.EventDelete, nil
		})
	}
	if err == nil {
		err = stream.Send(s.leaderResponse(at, &leader))
	}
	if err != nil {
		return 0, err
	}

	err = s.follow(ctx, kv.Span{Key: leader.Key}, at+1, func(revision kv.Revision, e *kv.Event) (bool, error) {
		at = e.KV.ModRevision
		if e.Kind == kv.EventDelete {
			return false, nil
		}
		return true, stream.Send(s.leaderResponse(revision, &e.KV))
	})
	return at, err
}

// leaderResponse builds the Election service's response from the elected client's key and value.
func (s *Service) leaderResponse(at kv.Revision, leader *kv.KeyValue) *LeaderResponse {
	// The response is only encoded. A copy would be outside the memory budget while it waits for the client.
	share := func(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }
	return &LeaderResponse{Header: s.header(at), Kv: &KeyValue{
		Key: share(leader.Key), Value: share(leader.Value),
		Lease: int64(leader.Lease), Version: leader.Version,
		CreateRevision: int64(leader.CreateRevision), ModRevision: int64(leader.ModRevision),
	}}
}

// header returns the header of a response that reflects a revision.
func (s *Service) header(at kv.Revision) *Header {
	id := s.backend.Identity()
	term := s.backend.Status().Term
	return &Header{ClusterId: id.Cluster, MemberId: id.Member, Revision: int64(at), RaftTerm: uint64(term)}
}
