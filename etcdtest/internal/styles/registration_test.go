package styles

import (
	"context"
	"errors"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// A registrar publishes the address of a service under a lease.
//
// Style: Grant and KeepAlive without a session, a deferred Revoke, and a TTL of 5 seconds or of 15 minutes.
// Bug: it does not register again after it has lost the lease, although the service still runs.
type registrar struct {
	client  *clientv3.Client
	key     string
	ttl     time.Duration
	isFixed bool
}

func (r *registrar) run(ctx context.Context) error {
	return retry(ctx, r.register)
}

func (r *registrar) register(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	lease, err := grant(ctx, r.client, r.ttl)
	if err != nil {
		return err
	}
	defer cleanUp(ctx, func(ctx context.Context) error {
		_, err := r.client.Revoke(ctx, lease.ID)
		return err
	})

	if err := r.publish(ctx, lease); err != nil {
		return err
	}
	renewals, err := r.client.KeepAlive(ctx, lease.ID)
	if err != nil {
		return err
	}
	for renewal := range renewals {
		logger.Debug("lease renewed", "ttl", renewal.TTL)
	}
	if r.isFixed {
		return errors.New("the lease is lost")
	}
	return nil
}

func (r *registrar) publish(ctx context.Context, lease *clientv3.LeaseGrantResponse) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // retries can't succeed once the lease has expired
	defer cancel()

	// Without the comparison, a late put could attach the key to an earlier lease, which nobody renews.
	put := clientv3.OpPut(r.key, "10.0.0.7:80", clientv3.WithLease(lease.ID))
	response, err := send(ctx, r.client, guarded(isUnchanged(r.key, lease.Revision), put))
	if err == nil && !response.Txn().Succeeded {
		return errors.New("the key has changed since the lease was granted")
	}
	return err
}

func testRegistration(ttl time.Duration) func(*testing.T, *etcdtest.Cluster, bool) {
	return func(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
		const key = "service/web"
		startReplicas(cluster, 1, func(client *clientv3.Client) {
			web := &registrar{client: client, key: key, ttl: ttl, isFixed: isFixed}
			serve(t.Context(), client, web.run)
		})

		cluster.WaitForFaults()
		time.Sleep(ttl + 30*time.Second) // an abandoned lease has expired by then
		reader := cluster.ReliableClient()
		cluster.Eventually(time.Minute, func(ctx context.Context) error {
			r, err := reader.Get(ctx, key)
			if err == nil && r.Count == 0 {
				return errors.New("the service runs, and is not registered")
			}
			return err
		})
	}
}
