package styles

import (
	"context"
	"fmt"
	"path"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/castaway-kv/castaway/etcdtest"
)

// A jobController moves jobs from todo/ to done/.
//
// Style: a reconcile loop on a ticker, with a bounded errgroup and a gauge that a deferred call resets.
// Bug: it moves a job in two writes, so a crash between them loses the job.
type jobController struct {
	client   *clientv3.Client
	isFixed  bool
	inFlight atomic.Int64
}

func (c *jobController) run(ctx context.Context) error {
	return every(ctx, 5*time.Second, c.reconcile)
}

func (c *jobController) reconcile(ctx context.Context) error {
	r, err := sendOnce(ctx, c.client, clientv3.OpGet("todo/", clientv3.WithPrefix()))
	if err != nil {
		return fmt.Errorf("list jobs: %w", err)
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(2)
	for _, pair := range r.Get().Kvs {
		group.Go(func() error { return c.finish(ctx, string(pair.Key)) })
	}
	return group.Wait()
}

// finish may repeat its writes, because the name of a job is never reused.
func (c *jobController) finish(ctx context.Context, key string) error {
	logger.Info("finishing", "job", key, "inFlight", c.inFlight.Add(1))
	defer c.inFlight.Add(-1)

	writes := []clientv3.Op{clientv3.OpDelete(key), clientv3.OpPut("done/"+path.Base(key), "")}
	if c.isFixed {
		writes = []clientv3.Op{clientv3.OpTxn(nil, writes, nil)}
	}
	for _, write := range writes {
		if _, err := send(ctx, c.client, write); err != nil {
			return err
		}
	}
	return nil
}

func testJobs(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
	const jobs = 30
	startReplicas(cluster, 1, func(client *clientv3.Client) {
		controller := &jobController{client: client, isFixed: isFixed}
		serve(t.Context(), client, controller.run)
	})
	writeKeys(t, cluster, "todo/", jobs)

	cluster.WaitForFaults()
	reader := cluster.ReliableClient()
	cluster.Eventually(2*time.Minute, func(ctx context.Context) error {
		r, err := reader.Get(ctx, "done/", clientv3.WithPrefix())
		if err == nil && r.Count != jobs {
			return fmt.Errorf("%d of %d jobs are done", r.Count, jobs)
		}
		return err
	})
}
