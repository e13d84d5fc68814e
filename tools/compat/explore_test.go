package compat

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// Explore also works with this module's clientv3, whose messages have other types than those of 3.6.
func TestExplore(t *testing.T) {
	etcdtest.Explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		var holders, locks atomic.Int64
		var all sync.WaitGroup
		for range 2 {
			all.Go(func() {
				session, err := concurrency.NewSession(cluster.Client())
				if err != nil {
					t.Error(err)
					return
				}
				defer session.Close() //nolint:errcheck // clientv3 repeats the request

				_, _ = session.Client().KeepAliveOnce(t.Context(), session.Lease()) // it may time out

				if concurrency.NewMutex(session, "lock").Lock(t.Context()) != nil {
					return
				}
				locks.Add(1)
				if holders.Add(1) > 1 {
					t.Error("two clients hold the lock")
				}
				time.Sleep(time.Second)
				holders.Add(-1)
			})
		}
		all.Wait()
		if locks.Load() == 0 {
			t.Error("no client got the lock")
		}
	}, etcdtest.Without(faults.LeaseOutage), etcdtest.MaxDelay(0), etcdtest.MaxSchedules(500))
}
