package simulated

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-dev-frame/sponge/pkg/dlock"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
)

func TestSponge(t *testing.T) {
	hold(t, func(ctx context.Context, client *clientv3.Client) error {
		return must(dlock.NewEtcd(client, "k", ttlSeconds)).Lock(ctx)
	})
}

func TestHoldControl(t *testing.T) {
	hold(t, func(ctx context.Context, client *clientv3.Client) error {
		return concurrency.NewMutex(must(newSession(client)), "k").Lock(ctx)
	})
}

// hold keeps a lock for several TTLs. It uses a cluster without faults, where no lease has a reason to expire.
func hold(t *testing.T, lock func(context.Context, *clientv3.Client) error) {
	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t)
		must(0, lock(t.Context(), cluster.Client()))

		time.Sleep(3 * ttl)

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if lock(ctx, cluster.Client()) == nil {
			t.Error("a second client takes a lock that is still held")
		}
	})
}
