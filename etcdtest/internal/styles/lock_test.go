package styles

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
)

const ledgerTTL = 5 * time.Minute

// withMutex calls do while it holds a lock. The context of do ends when the client notices the loss of its session.
func withMutex(ctx context.Context, client *clientv3.Client, name string, ttl time.Duration,
	do func(context.Context, *concurrency.Mutex) error,
) error {
	session, err := newSession(ctx, client, ttl)
	if err != nil {
		return err
	}
	defer session.Close() //nolint:errcheck // the lease expires anyway

	mutex := concurrency.NewMutex(session, name)
	if err := retry(clientv3.WithRequireLeader(session.Ctx()), mutex.Lock); err != nil {
		return err
	}
	defer cleanUp(ctx, mutex.Unlock)
	return do(session.Ctx(), mutex)
}

// writeBatch writes ten entries to a ledger outside etcd, while it holds a lock.
//
// Style: a periodic batch job with a 5-minute session, a deferred Unlock, and work that stops with the session.
// Bug: the ledger does not check fencing tokens, so a holder that was paused writes after its successor.
func writeBatch(ctx context.Context, client *clientv3.Client, ledger *etcdtest.Lock, isFixed bool) error {
	return withMutex(ctx, client, "ledger", ledgerTTL, func(ctx context.Context, mutex *concurrency.Mutex) error {
		for range 10 {
			if err := sleep(ctx, 500*time.Millisecond); err != nil {
				return err
			}
			if !isFixed {
				ledger.Touch(mutex.Header().Revision)
			} else if err := ledger.TouchFenced(mutex.Header().Revision); err != nil {
				return err
			}
		}
		return nil
	})
}

func testLock(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
	var batches atomic.Int64
	startReplicas(cluster, 3, func(client *clientv3.Client) {
		_ = every(t.Context(), 20*time.Second, func(ctx context.Context) error {
			err := writeBatch(ctx, client, cluster.Lock("ledger"), isFixed)
			if err == nil {
				batches.Add(1)
			}
			return err
		})
	})
	checkProgress(cluster, 3*ledgerTTL, &batches) // the lock of a crashed holder lasts for a whole TTL
}
