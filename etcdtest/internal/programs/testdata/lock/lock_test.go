package seats

import (
	"context"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
)

// acquire takes the lock, which the caller releases by closing the session.
func acquire(ctx context.Context, client *clientv3.Client) (*concurrency.Session, error) {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(5))
	if err != nil {
		return nil, err
	}
	if err := concurrency.NewMutex(session, "lock").Lock(ctx); err != nil {
		return nil, err
	}
	return session, nil
}

func TestAcquire(t *testing.T) {
	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		if session, err := acquire(t.Context(), cluster.Client()); err == nil {
			time.Sleep(30 * time.Second) // work while holding the lock
			session.Close()
		}
		cluster.WaitForFaults()

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := acquire(ctx, cluster.ReliableClient()); err != nil {
			t.Errorf("nobody holds the lock, but a newcomer can't take it: %v", err)
		}
	})
}
