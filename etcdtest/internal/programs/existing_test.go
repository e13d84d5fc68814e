package programs_test

import (
	"context"
	"errors"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/naming/endpoints"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// register publishes an address under a fixed key, and returns a session that ends when the key has expired.
func register(ctx context.Context, client *clientv3.Client) (*concurrency.Session, error) {
	manager, err := endpoints.NewManager(client, "web")
	if err != nil {
		return nil, err
	}
	session, err := concurrency.NewSession(client, concurrency.WithContext(ctx))
	if err != nil {
		return nil, err
	}

	err = manager.AddEndpoint(ctx, "web/a", endpoints.Endpoint{Addr: "a:80"}, clientv3.WithLease(session.Lease()))
	if err != nil {
		session.Orphan()
		return nil, err
	}
	return session, nil
}

// startService works like many libraries: it returns the error of its first registration, and repeats later ones.
func startService(ctx context.Context, client *clientv3.Client) error {
	ctx = clientv3.WithRequireLeader(ctx)
	session, err := register(ctx, client)
	if err != nil {
		return err
	}

	go func() {
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			if session != nil {
				<-session.Done()
			}
			session, _ = register(ctx, client) // the next iteration tries again
		}
	}()
	return nil
}

func TestExistingService(t *testing.T) {
	test := func(t *testing.T, cluster *etcdtest.Cluster) {
		go cluster.Process(func(client *clientv3.Client) {
			if err := startService(t.Context(), client); err != nil {
				cluster.Exit() // as main would; the function is called again a second later
			}
			<-t.Context().Done()
		})

		cluster.WaitForFaults()
		time.Sleep(70 * time.Second) // longer than the session's TTL
		reader := cluster.ReliableClient()
		cluster.Eventually(time.Minute, func(ctx context.Context) error {
			r, err := reader.Get(ctx, "web/a")
			if err == nil && r.Count == 0 {
				return errors.New("the node is not registered")
			}
			return err
		})
	}

	etcdtest.Run(t, test, etcdtest.Seeds(10),
		etcdtest.Accept("a late put attaches the key to an old lease, see #412", "the node is not registered",
			etcdtest.Fault{Kind: faults.LateWrite, At: "write", In: "register"},
		))
}
