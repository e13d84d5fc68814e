package status

import (
	"context"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// set writes a key. A put is idempotent, so it simply retries.
func set(ctx context.Context, client *clientv3.Client, key, value string) {
	for {
		if _, err := client.Put(ctx, key, value); err == nil {
			return
		}
	}
}

func TestStatus(t *testing.T) {
	etcdtest.Explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		set(t.Context(), client, "job", "running")
		set(t.Context(), client, "job", "done")

		r, err := cluster.ReliableClient().Get(t.Context(), "job")
		if err != nil {
			t.Fatal(err)
		}
		if status := string(r.Kvs[0].Value); status != "done" {
			t.Errorf("the job is done, but its status is %s", status)
		}
	})
}
