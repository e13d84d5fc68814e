package simulated

import (
	"context"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
)

func TestUnlock(t *testing.T) {
	lockAgain(t, func(ctx context.Context, _ *clientv3.Client, mutex *concurrency.Mutex) error {
		return mutex.Unlock(ctx)
	})
}

func TestUnlockControl(t *testing.T) {
	lockAgain(t, func(ctx context.Context, client *clientv3.Client, mutex *concurrency.Mutex) error {
		_, err := client.Txn(ctx).If(mutex.IsOwner()).Then(clientv3.OpDelete(mutex.Key())).Commit()
		return err
	})
}

// lockAgain takes a lock twice with one session. The second key must last as long as the session's lease.
func lockAgain(t *testing.T, unlock func(context.Context, *clientv3.Client, *concurrency.Mutex) error) {
	run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		ctx, client := t.Context(), cluster.Client()
		session, err := concurrency.NewSession(client)
		if err != nil {
			return
		}
		first, second := concurrency.NewMutex(session, "k"), concurrency.NewMutex(session, "k")
		if first.Lock(ctx) != nil {
			return
		}
		retry(ctx, func() error { return unlock(ctx, client, first) })
		if second.Lock(ctx) != nil {
			return
		}
		cluster.WaitForFaults()
		time.Sleep(10 * time.Second) // a delayed write has arrived by then

		admin := cluster.ReliableClient()
		isReleased := must(admin.Get(ctx, second.Key())).Count == 0
		if isReleased && must(admin.TimeToLive(ctx, session.Lease())).TTL > 0 {
			t.Error("an old Unlock releases a later acquisition")
		}
	})
}
