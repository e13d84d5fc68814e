package programs

import (
	"context"
	"maps"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Cache is a copy of all keys that begin with a prefix.
type Cache struct {
	Client *clientv3.Client
	Prefix string

	mu     sync.Mutex
	values map[string]string
}

// FollowOnce reads all keys, and then watches for changes. That alone is wrong: the watch is canceled if the
// revisions that it needs are compacted, and the cache goes stale.
func (c *Cache) FollowOnce(ctx context.Context) error {
	r, err := c.Client.Get(ctx, c.Prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	values := map[string]string{}
	for _, pair := range r.Kvs {
		values[string(pair.Key)] = string(pair.Value)
	}
	c.mu.Lock()
	c.values = values
	c.mu.Unlock()
	ctx = clientv3.WithRequireLeader(ctx) // or else a member that is cut off from its peers keeps the watch, in silence
	for r := range c.Client.Watch(ctx, c.Prefix, clientv3.WithPrefix(), clientv3.WithRev(r.Header.Revision+1)) {
		c.apply(r.Events)
	}
	return nil
}

// Follow keeps the cache up to date. When a watch ends, it reads all keys again.
func (c *Cache) Follow(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := retry(ctx, func() error { return c.FollowOnce(ctx) }); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (c *Cache) apply(events []*clientv3.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range events {
		if e.Type == clientv3.EventTypeDelete {
			delete(c.values, string(e.Kv.Key))
		} else {
			c.values[string(e.Kv.Key)] = string(e.Kv.Value)
		}
	}
}

// Values returns a copy of the cache's contents.
func (c *Cache) Values() map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.values)
}
