package status

import (
	"context"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// claim makes a worker the owner of the job, unless the job already has one.
func claim(ctx context.Context, client *clientv3.Client, worker string) bool {
	r, err := client.Get(ctx, "owner")
	if err != nil || r.Count > 0 {
		return false
	}
	_, err = client.Put(ctx, "owner", worker)
	return err == nil
}

func TestClaim(t *testing.T) {
	etcdtest.Explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		ann, bob := cluster.Client(), cluster.Client()
		var annWon, bobWon bool
		var workers sync.WaitGroup
		workers.Go(func() { annWon = claim(t.Context(), ann, "ann") })
		workers.Go(func() { bobWon = claim(t.Context(), bob, "bob") })
		workers.Wait()

		if annWon && bobWon {
			t.Error("both workers own the job")
		}
	})
}
