package simulated

import (
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"

	"github.com/castaway-kv/castaway/etcdtest"
)

func TestRecipes(t *testing.T) {
	t.Run("Queue", func(t *testing.T) {
		run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
			go func() {
				defer func() {
					if p := recover(); p != nil && t.Context().Err() == nil {
						t.Errorf("Dequeue panics: %v", p)
					}
				}()
				recipe.NewQueue(cluster.Client(), "queue").Dequeue()
			}()
			cluster.WaitForFaults()
		})
	})

	t.Run("Barrier", func(t *testing.T) {
		holdBarrier(t, func(client *clientv3.Client) error { return recipe.NewBarrier(client, "barrier").Wait() })
	})
}

// This barrier returns its watch's error.
func TestCompactionControl(t *testing.T) {
	holdBarrier(t, func(client *clientv3.Client) error {
		r, err := client.Get(client.Ctx(), "barrier")
		if err != nil || r.Count == 0 {
			return err
		}
		for w := range client.Watch(client.Ctx(), "barrier", clientv3.WithRev(r.Header.Revision+1), clientv3.WithFilterPut()) {
			if w.Err() != nil || len(w.Events) > 0 {
				return w.Err()
			}
		}
		return client.Ctx().Err()
	})
}

// holdBarrier never releases its barrier, so wait may fail but must not succeed.
func holdBarrier(t *testing.T, wait func(*clientv3.Client) error) {
	run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		must(0, recipe.NewBarrier(cluster.ReliableClient(), "barrier").Hold())
		result := make(chan error, 1)
		go func() { result <- wait(cluster.Client()) }()
		cluster.WaitForFaults()

		if len(result) > 0 && <-result == nil {
			t.Error("Wait passes a barrier that is still held")
		}
	})
}
