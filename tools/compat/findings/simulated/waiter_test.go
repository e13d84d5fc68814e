package simulated

import (
	"context"
	"testing"
	"time"

	"go.etcd.io/etcd/client/v3/concurrency"
	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
)

func TestElection(t *testing.T) {
	waitInLine(t, func(ctx context.Context, s *concurrency.Session) error {
		return concurrency.NewElection(s, "k").Campaign(ctx, "")
	})
}

func TestRWMutex(t *testing.T) {
	waitInLine(t, func(_ context.Context, s *concurrency.Session) error { return recipe.NewRWMutex(s, "k").Lock() })
}

func TestWaiterControl(t *testing.T) {
	waitInLine(t, func(ctx context.Context, s *concurrency.Session) error {
		return concurrency.NewMutex(s, "k").Lock(ctx)
	})
}

// waitInLine lets a client wait behind a holder that leaves only after the faults. A lease that is gone by then was
// lost during the wait, so the acquisition must fail.
func waitInLine(t *testing.T, acquire func(context.Context, *concurrency.Session) error) {
	run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		admin := cluster.ReliableClient()
		holder := must(concurrency.NewSession(admin, concurrency.WithTTL(24*60*60)))
		must(0, acquire(t.Context(), holder))

		waiter, err := newSession(cluster.Client())
		if err != nil {
			return
		}
		result := make(chan error, 1)
		go func() { result <- acquire(t.Context(), waiter) }()
		cluster.WaitForFaults()
		time.Sleep(3 * ttl)

		hasExpired := must(admin.TimeToLive(t.Context(), waiter.Lease())).TTL < 0
		must(0, holder.Close())
		if <-result == nil && hasExpired {
			t.Error("a waiter wins although its lease has expired")
		}
	}, faults.Compaction) // RWMutex would spin, which is the bug of TestRecipes
}
