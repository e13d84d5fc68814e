package styles

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// A cache is a copy of all keys that begin with a prefix.
//
// Style: an informer in an errgroup, with backoff and a readiness flag that a deferred call resets.
// Bug: it does not list and watch again when its watch ends, as after a compaction, so it goes stale.
type cache struct {
	client  *clientv3.Client
	prefix  string
	isFixed bool
	isReady atomic.Bool

	mu     sync.RWMutex
	values map[string]string
}

func (c *cache) run(ctx context.Context) error {
	return retry(ctx, c.listAndWatch)
}

func (c *cache) listAndWatch(ctx context.Context) error {
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()

	r, err := send(ctx, c.client, clientv3.OpGet(c.prefix, clientv3.WithPrefix()))
	if err != nil {
		return err
	}
	values := map[string]string{}
	for _, pair := range r.Get().Kvs {
		values[string(pair.Key)] = string(pair.Value)
	}
	c.mu.Lock()
	c.values = values
	c.mu.Unlock()

	c.isReady.Store(true)
	defer c.isReady.Store(false)
	for w := range c.client.Watch(ctx, c.prefix, clientv3.WithPrefix(), clientv3.WithRev(r.Get().Header.Revision+1)) {
		c.apply(w.Events)
	}
	if c.isFixed {
		return errors.New("the watch ended")
	}
	return nil
}

func (c *cache) apply(events []*clientv3.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, event := range events {
		if event.Type == clientv3.EventTypeDelete {
			delete(c.values, string(event.Kv.Key))
		} else {
			c.values[string(event.Kv.Key)] = string(event.Kv.Value)
		}
	}
}

// checkSize is for tests. It returns an error unless the cache exists and has that many keys.
func checkSize(c *cache, want int) error {
	if c == nil {
		return errors.New("the service has not started")
	}
	c.mu.RLock()
	defer c.mu.RUnlock()
	if len(c.values) != want {
		return fmt.Errorf("the cache of %s has %d keys instead of %d", c.prefix, len(c.values), want)
	}
	return nil
}

func testCache(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
	const keys = 60
	var current atomic.Pointer[cache]
	startReplicas(cluster, 1, func(client *clientv3.Client) {
		config := &cache{client: client, prefix: "config/", isFixed: isFixed}
		current.Store(config)
		serve(t.Context(), client, config.run)
	})
	writeKeys(t, cluster, "config/", keys)

	cluster.WaitForFaults()
	cluster.Eventually(time.Minute, func(context.Context) error { return checkSize(current.Load(), keys) })
}
