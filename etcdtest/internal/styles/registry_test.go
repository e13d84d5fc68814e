package styles

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

const nodeTTL = time.Minute

// joinRegistry registers a node for as long as one session lasts. Its caller retries after an error.
//
// Style: a 60-second session with a deferred Close, in an errgroup with a cache of the live nodes.
// Bug: it returns nil when the session ends, so the node never registers again.
func joinRegistry(ctx context.Context, client *clientv3.Client, isFixed bool) error {
	session, err := newSession(ctx, client, nodeTTL)
	if err != nil {
		return err
	}
	defer session.Close() //nolint:errcheck // the lease expires anyway

	key := fmt.Sprintf("nodes/%x", session.Lease())
	put := clientv3.OpPut(key, "up", clientv3.WithLease(session.Lease()))
	if _, err := send(session.Ctx(), client, put); err != nil {
		return err
	}
	logger.Info("registered", "key", key)

	<-session.Done()
	if isFixed {
		return errors.New("the session ended")
	}
	return nil
}

func testRegistry(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
	var views [2]atomic.Pointer[cache]
	for i := range views {
		go cluster.Process(func(client *clientv3.Client) {
			nodes := &cache{client: client, prefix: "nodes/", isFixed: true}
			views[i].Store(nodes)
			join := func(ctx context.Context) error { return joinRegistry(ctx, client, isFixed) }
			serve(t.Context(), client, nodes.run, func(ctx context.Context) error { return retry(ctx, join) })
		})
	}

	cluster.WaitForFaults()
	time.Sleep(nodeTTL + 30*time.Second) // abandoned leases have expired by then
	cluster.Eventually(2*nodeTTL, func(context.Context) error {
		return errors.Join(checkSize(views[0].Load(), len(views)), checkSize(views[1].Load(), len(views)))
	})
}
