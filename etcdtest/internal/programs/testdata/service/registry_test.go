package seats

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"

	"github.com/castaway-kv/castaway/etcdtest/internal/programs/testdata/registry"
)

func TestRegistry(t *testing.T) {
	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		// 1. Start two nodes in the background.
		var nodes [2]atomic.Pointer[registry.Node]
		for i := range nodes {
			go cluster.Process(func(client *clientv3.Client) {
				node := &registry.Node{} // a new one after each crash
				nodes[i].Store(node)
				node.Run(t.Context(), client)
			})
		}

		// 2. Let the faults happen, then wait for abandoned leases to expire.
		cluster.WaitForFaults()
		time.Sleep(30 * time.Second)

		// 3. Check that the service recovers.
		cluster.Eventually(time.Minute, func(context.Context) error {
			for i := range nodes {
				if live := nodes[i].Load().Live.Load(); live != 2 {
					return fmt.Errorf("node %d sees %d of 2 nodes", i, live)
				}
			}
			return nil
		})
	})
}
