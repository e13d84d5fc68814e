// Package registry lets the nodes of a service find each other.
package registry

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// Node is one instance of the service.
type Node struct {
	Live atomic.Int64 // the number of registered nodes, as far as this node knows
}

// Run registers the node and counts the live nodes until ctx is canceled.
func (n *Node) Run(ctx context.Context, client *clientv3.Client) {
	ctx = clientv3.WithRequireLeader(ctx)
	go retry(ctx, func() error { return register(ctx, client) })
	retry(ctx, func() error { return n.watch(ctx, client) })
}

func register(ctx context.Context, client *clientv3.Client) error {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(15), concurrency.WithContext(ctx))
	if err != nil {
		return err
	}
	defer session.Close()

	key := fmt.Sprintf("nodes/%x", session.Lease())
	if _, err := client.Put(ctx, key, "up", clientv3.WithLease(session.Lease())); err != nil {
		return err
	}
	<-session.Done()
	return nil
}

func (n *Node) watch(ctx context.Context, client *clientv3.Client) error {
	r, err := client.Get(ctx, "nodes/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	n.Live.Store(r.Count)

	for w := range client.Watch(ctx, "nodes/", clientv3.WithPrefix(), clientv3.WithRev(r.Header.Revision+1)) {
		for _, event := range w.Events {
			if event.IsCreate() {
				n.Live.Add(1)
			} else if event.Type == clientv3.EventTypeDelete {
				n.Live.Add(-1)
			}
		}
	}
	return errors.New("the watch ended")
}

func retry(ctx context.Context, do func() error) {
	for do() != nil && ctx.Err() == nil {
		time.Sleep(time.Second)
	}
}
