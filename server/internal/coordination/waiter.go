package coordination

import (
	"context"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// sessionTTL is the TTL in seconds of the lease that is granted if a request names none, as in etcd.
const sessionTTL = 60

// waiter is a client that is queued for a lock or an election. Each waiter puts its own key under a common prefix,
// attached to a lease, and the key with the lowest create revision wins. clientv3/concurrency uses the same keys, so
// that its clients can compete too.
type waiter struct {
	queue, key string
	lease      kv.LeaseID
	// created is the create revision of the waiter's key, which determines its place in the queue.
	created kv.Revision
	// enqueued is the revision at which the request joined the queue. first is set if nobody was ahead of it then.
	enqueued kv.Revision
	first    bool
}

// ifQueued returns a transaction that executes op only if the waiter still has its place in the queue.
func (w waiter) ifQueued(op kv.Request) kv.TxnRequest {
	return kv.TxnRequest{
		Compare: []kv.Compare{{Key: w.key, Target: kv.TargetCreate, Number: int64(w.created)}},
		Success: []kv.Request{op},
	}
}

// deletion returns the request that removes the waiter from its queue.
func (w waiter) deletion() kv.TxnRequest {
	return w.ifQueued(kv.DeleteRangeRequest{Span: kv.Span{Key: w.key}})
}

// firstInQueue returns the request that reads the key of a lock's holder or an election's leader.
func firstInQueue(queue string) kv.RangeRequest {
	return kv.RangeRequest{Span: kv.Prefix(queue + "/"), Target: kv.SortByCreate, Order: kv.SortAscend, Limit: 1}
}

// session returns id, or a new lease if id is 0.
func (s *Service) session(ctx context.Context, id kv.LeaseID) (kv.LeaseID, error) {
	if id != 0 {
		return id, nil
	}
	resp, err := s.backend.Do(ctx, kv.LeaseGrantRequest{TTL: sessionTTL})
	if err != nil {
		return 0, err
	}
	return resp.(kv.LeaseGrantResponse).ID, nil
}

// enqueue joins the queue of a lock or election, by creating the key queue/leaseID unless it exists. If leaseID is 0,
// it grants a new lease. stored is the value that the key has afterwards.
func (s *Service) enqueue(
	ctx context.Context, queue, value string, leaseID kv.LeaseID,
) (w waiter, stored string, err error) {
	if leaseID, err = s.session(ctx, leaseID); err != nil {
		return w, "", err
	}
	w = waiter{queue: queue, key: fmt.Sprintf("%s/%x", queue, int64(leaseID)), lease: leaseID}
	resp, err := s.scan(ctx, kv.TxnRequest{
		Compare: []kv.Compare{{Key: w.key, Target: kv.TargetCreate}},
		Success: []kv.Request{kv.PutRequest{Key: w.key, Value: value, Lease: leaseID}, firstInQueue(queue)},
		Failure: []kv.Request{kv.RangeRequest{Span: kv.Span{Key: w.key}}, firstInQueue(queue)},
	})
	if err != nil {
		return w, "", err
	}
	txn := resp.(kv.TxnResponse)
	if w.created, w.enqueued = txn.Revision, txn.Revision; !txn.Succeeded {
		existing := txn.Responses[0].(kv.RangeResponse).KVs[0]
		w.created, value = existing.CreateRevision, existing.Value
	}
	w.first = txn.Responses[1].(kv.RangeResponse).KVs[0].CreateRevision == w.created
	return w, value, nil
}

// releaseKey is the context key of WithRelease.
type releaseKey struct{}

// WithRelease returns a context for a Lock or Campaign call, which calls release when it begins to wait for other
// clients and no longer needs the memory of its request.
func WithRelease(ctx context.Context, release func()) context.Context {
	return context.WithValue(ctx, releaseKey{}, release)
}

// maxFreeNameBytes is the longest name that a waiter keeps without accounting for its memory.
const maxFreeNameBytes = 4 << 10

// awaitTurn blocks until the keys of all clients ahead of w have been deleted. It first clears the request, which can
// have a large value or unknown fields. On failure, w leaves the queue.
func (s *Service) awaitTurn(ctx context.Context, w waiter, request proto.Message) error {
	proto.Reset(request)
	if release, ok := ctx.Value(releaseKey{}).(func()); ok && len(w.queue) <= maxFreeNameBytes {
		release()
	}
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.stopping, cancel)()
	err := s.awaitPredecessors(waiting, w)
	if err == nil {
		return nil
	}
	if s.leave(ctx, w); s.stopping.Err() != nil {
		return rpctypes.ErrGRPCStopped
	}
	return err
}

// leave deletes w's key, even if ctx has ended. If that fails, the key still expires with its lease.
func (s *Service) leave(ctx context.Context, w waiter) {
	_, _ = s.backend.Do(context.WithoutCancel(ctx), w.deletion())
}

func (s *Service) awaitPredecessors(ctx context.Context, w waiter) error {
	for {
		resp, err := s.scan(ctx, kv.RangeRequest{
			Span: kv.Prefix(w.queue + "/"), Target: kv.SortByCreate, Order: kv.SortDescend, Limit: 1,
			MaxCreateRevision: w.created - 1, KeysOnly: true,
		})
		if err != nil {
			return err
		}
		earlier := resp.(kv.RangeResponse)
		if len(earlier.KVs) == 0 {
			return nil
		}
		err = s.follow(ctx, kv.Span{Key: earlier.KVs[0].Key}, earlier.Revision+1,
			func(_ kv.Revision, e *kv.Event) (bool, error) { return e.Kind != kv.EventDelete, nil })
		if err != nil && err != kv.ErrCompacted { //nolint:errorlint // after a compaction, it suffices to read again
			return err
		}
	}
}

// follow calls visit with each event in span from the revision start on, and the revision of the watch response that
// has it, until visit returns false or an error. It returns kv.ErrCompacted if it has missed events.
func (s *Service) follow(
	ctx context.Context, span kv.Span, start kv.Revision, visit func(kv.Revision, *kv.Event) (more bool, err error),
) error {
	w := s.backend.Watch(ctx)
	defer w.Close()
	for w.Create(watch.CreateRequest{Span: span, Start: start}); ; w.Next() {
		select {
		case r, open := <-w.Responses():
			switch {
			case !open:
				return status.Error(codes.Unavailable, w.Err().Error())
			case r.Canceled && r.CompactRevision != 0:
				return kv.ErrCompacted
			case r.Canceled:
				return fmt.Errorf("castaway: can't watch %q: %s", span.Key, r.Reason)
			}
			for i := range r.Events {
				if more, err := visit(r.Revision, &r.Events[i]); !more || err != nil {
					return err
				}
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
