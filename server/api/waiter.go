package api

import (
	"context"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
)

// sessionTTL is the TTL in seconds of the lease that is granted if a request names none, as in etcd.
const sessionTTL = 60

var (
	errSessionExpired = status.Error(codes.Unknown, "mutex: session is expired")
	errNoLeader       = status.Error(codes.Unknown, "election: no leader")
	errNotLeader      = status.Error(codes.Unknown, "election: not leader")
)

// waiter is a client that is queued for a lock or an election. Each waiter puts its own key under a common prefix,
// attached to a lease, and the key with the lowest create revision wins. clientv3/concurrency uses the same keys, so
// that its clients can compete too.
type waiter struct {
	key   string
	lease kv.LeaseID
	// created is the create revision of the waiter's key, which determines its place in the queue.
	created kv.Revision
}

// enqueue joins the queue of a lock or election, by creating the key queueName/leaseID unless it exists. If leaseID is
// 0, it grants a new lease.
func (s *service) enqueue(ctx context.Context, queueName, value string, leaseID kv.LeaseID) (c waiter, err error) {
	if leaseID == 0 {
		resp, err := s.backend.Do(ctx, kv.LeaseGrantRequest{TTL: sessionTTL})
		if err != nil {
			return c, err
		}
		leaseID = resp.(kv.LeaseGrantResponse).ID
	}
	c = waiter{key: fmt.Sprintf("%s/%x", queueName, int64(leaseID)), lease: leaseID}
	resp, err := s.backend.Do(ctx, kv.TxnRequest{
		Compare: []kv.Compare{{Key: c.key, Target: kv.TargetCreate}},
		Success: []kv.Request{kv.PutRequest{Key: c.key, Value: value, Lease: leaseID}},
		Failure: []kv.Request{kv.RangeRequest{Span: kv.Span{Key: c.key}}},
	})
	if err != nil {
		return c, err
	}
	txn := resp.(kv.TxnResponse)
	if c.created = txn.Revision; !txn.Succeeded {
		c.created = txn.Responses[0].(kv.RangeResponse).KVs[0].CreateRevision
	}
	return c, nil
}

// acquire blocks until c holds the lock or wins the election that queueName identifies. On failure it deletes c's key.
func (s *service) acquire(ctx context.Context, queueName string, c waiter) error {
	err := s.awaitPredecessors(ctx, queueName, c)
	if err == nil {
		return nil
	}
	// Leave the queue by deleting the waiter's key. If that fails, the key still expires with its lease.
	_, _ = s.backend.Do(context.WithoutCancel(ctx), kv.DeleteRangeRequest{Span: kv.Span{Key: c.key}})
	return err
}

// awaitPredecessors blocks until all clients ahead of c in the lock or election queueName have had their keys deleted.
func (s *service) awaitPredecessors(ctx context.Context, queueName string, c waiter) error {
	for {
		resp, err := s.backend.Do(ctx, kv.RangeRequest{
			Span: kv.Prefix(queueName + "/"), Target: kv.SortByCreate, Order: kv.SortDescend, Limit: 1,
			MaxCreateRevision: c.created - 1,
		})
		if err != nil {
			return err
		}
		earlier := resp.(kv.RangeResponse)
		if len(earlier.KVs) == 0 {
			return s.checkSession(ctx, c)
		}
		if err := s.awaitChange(ctx, kv.Span{Key: earlier.KVs[0].Key}, earlier.Revision+1); err != nil {
			return err
		}
	}
}

// checkSession returns errSessionExpired if c has lost its place in a lock or election queue because its key was
// deleted.
func (s *service) checkSession(ctx context.Context, c waiter) error {
	resp, err := s.backend.Do(ctx, kv.RangeRequest{Span: kv.Span{Key: c.key}})
	if err != nil {
		return err
	}
	if found := resp.(kv.RangeResponse).KVs; len(found) == 0 || found[0].CreateRevision != c.created {
		return errSessionExpired
	}
	return nil
}

// awaitChange blocks until a key in span changes at or after startRev, or until startRev is compacted.
func (s *service) awaitChange(ctx context.Context, span kv.Span, startRev kv.Revision) error {
	w := s.backend.Watch(ctx)
	defer w.Close()
	w.Create(watch.CreateRequest{Span: span, Start: startRev})
	for {
		select {
		case r, open := <-w.Responses():
			switch {
			case !open:
				return server.ErrStopped
			case len(r.Events) > 0 || r.Canceled: // after a compaction, the caller reads again
				return nil
			}
			w.Next()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// leader returns the winning (oldest) key under electionName, or nil if there is none. It also returns the revision of
// the read.
func (s *service) leader(ctx context.Context, electionName string) (*kv.KeyValue, kv.Revision, error) {
	resp, err := s.backend.Do(ctx, kv.RangeRequest{
		Span: kv.Prefix(electionName + "/"), Target: kv.SortByCreate, Order: kv.SortAscend, Limit: 1,
	})
	if err != nil {
		return nil, 0, err
	}
	found := resp.(kv.RangeResponse)
	if len(found.KVs) == 0 {
		return nil, found.Revision, nil
	}
	return &found.KVs[0], found.Revision, nil
}

// executeIfLeader executes op only if leaderKey, an election winner's key, still has the create revision createRev.
// Otherwise it returns errNotLeader.
func (s *service) executeIfLeader(ctx context.Context, leaderKey string, createRev int64, op kv.Request) error {
	resp, err := s.backend.Do(ctx, kv.TxnRequest{
		Compare: []kv.Compare{{Key: leaderKey, Target: kv.TargetCreate, Number: createRev}}, Success: []kv.Request{op},
	})
	if err == nil && !resp.(kv.TxnResponse).Succeeded {
		return errNotLeader
	}
	return err
}
