// Package queue builds the requests of etcd's recipe for locks and elections, as in clientv3/concurrency. Each client
// puts a key of its own under a common prefix, attached to a lease, and the key with the lowest create revision wins.
// The others each wait for the deletion of the key just ahead of theirs, and then look again.
//
// This package is not a supported API, and may change in any release.
package queue

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
)

// Waiter is a client that holds a lock, leads an election, or waits for its turn.
type Waiter struct {
	// Queue is the name of the lock or election, and Key the waiter's own key: the name, a slash and the lease's ID.
	Queue, Key string
	Lease      kv.LeaseID
	// Created is the create revision of Key, which determines the place in the queue.
	Created kv.Revision
	// Enqueued is the revision of the response to Join. First is set if nobody was ahead of the waiter then.
	Enqueued kv.Revision
	First    bool
}

// NewWaiter returns a waiter that has yet to join its queue.
func NewWaiter(queue string, lease kv.LeaseID) Waiter {
	return Waiter{Queue: queue, Key: fmt.Sprintf("%s/%x", queue, int64(lease)), Lease: lease}
}

// Join returns the request that creates the waiter's key with a value, unless it exists. Pass its response to Joined.
func (w *Waiter) Join(value string) kv.TxnRequest {
	return kv.TxnRequest{
		// A create revision of 0 means that the key does not exist.
		Compare: []kv.Compare{{Key: w.Key, Target: kv.TargetCreate}},
		Success: []kv.Request{kv.PutRequest{Key: w.Key, Value: value, Lease: w.Lease}, Head(w.Queue)},
		Failure: []kv.Request{kv.Get(w.Key), Head(w.Queue)},
	}
}

// Joined sets Created, Enqueued and First from the response to Join. If the key already existed, it returns that.
func (w *Waiter) Joined(r kv.TxnResponse) (existing *kv.KeyValue) {
	w.Created, w.Enqueued = r.Revision, r.Revision
	if !r.Succeeded {
		existing = &r.Responses[0].(kv.RangeResponse).KVs[0]
		w.Created = existing.CreateRevision
	}

	// In both branches, the second operation reads the head of the queue.
	w.First = r.Responses[1].(kv.RangeResponse).KVs[0].CreateRevision == w.Created
	return existing
}

// Predecessor returns the request that reads the key just ahead of the waiter's. If there is none, its turn has come.
func (w *Waiter) Predecessor() kv.RangeRequest {
	return kv.RangeRequest{
		Span: kv.Prefix(w.Queue + "/"), Target: kv.SortByCreate, Order: kv.SortDescend, Limit: 1,
		MaxCreateRevision: w.Created - 1, KeysOnly: true,
	}
}

// IfQueued returns a transaction that executes op only if the waiter still has its place in the queue.
func (w *Waiter) IfQueued(op kv.Request) kv.TxnRequest {
	return kv.TxnRequest{
		Compare: []kv.Compare{{Key: w.Key, Target: kv.TargetCreate, Number: int64(w.Created)}},
		Success: []kv.Request{op},
	}
}

// Leave returns the request that removes the waiter from its queue.
func (w *Waiter) Leave() kv.TxnRequest {
	return w.IfQueued(kv.Delete(w.Key))
}

// Head returns the request that reads the key of a lock's holder or an election's leader.
func Head(queue string) kv.RangeRequest {
	return kv.RangeRequest{Span: kv.Prefix(queue + "/"), Target: kv.SortByCreate, Order: kv.SortAscend, Limit: 1}
}
