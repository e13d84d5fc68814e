package etcdtest

import (
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// A client is cut off before the first renewal of its lease. Only the program's own DialTimeout changes when its session
// ends, and the harness expects the end at that time.
func TestFirstRenewalTimeout(t *testing.T) {
	withDialTimeout := func(timeout time.Duration) func(*Cluster) *clientv3.Client {
		return func(c *Cluster) *clientv3.Client {
			config := c.Config()
			config.DialTimeout = timeout
			return c.connect(config)
		}
	}
	for name, c := range map[string]struct {
		connect func(*Cluster) *clientv3.Client
		want    time.Duration
	}{
		"Client": {(*Cluster).Client, 5 * time.Second},
		"ClientAs": {func(c *Cluster) *clientv3.Client {
			c.AddUser("ann", "secret", "app/")
			return c.ClientAs("ann", "secret")
		}, 5 * time.Second},
		"short DialTimeout": {withDialTimeout(time.Second), 2 * time.Second},
		"long DialTimeout":  {withDialTimeout(30 * time.Second), 31 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := New(t)
				client := c.connect(cluster)
				lease, err := client.Grant(t.Context(), 10)
				if err != nil {
					t.Fatal(err)
				}

				cluster.Do("partition client c1")
				began := time.Now()
				session, err := concurrency.NewSession(client, concurrency.WithLease(lease.ID))
				if err != nil {
					t.Fatal(err)
				}
				<-session.Done()
				if elapsed := time.Since(began); elapsed < c.want || elapsed > c.want+time.Second { // clientv3 polls once per second
					t.Errorf("the session ended after %v, want %v", elapsed, c.want)
				}

				if len(cluster.clients) != 1 {
					t.Fatalf("the cluster knows %d clients", len(cluster.clients))
				}
				for _, x := range cluster.clients {
					if x.firstRenewalTimeout != c.want {
						t.Errorf("the harness expects the end after %v, want %v; update dialTimeoutOf", x.firstRenewalTimeout, c.want)
					}
				}
			})
		})
	}
}
