package styles

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// A statusWriter publishes the statuses of jobs in order. Their keys are never deleted.
//
// Style: a write-behind queue that a ticker flushes. A failed update stays at its head until the next tick.
// Bug: a put that has timed out can take effect after a later one, and restore an old status.
type statusWriter struct {
	client  *clientv3.Client
	isFixed bool
	queue   []statusUpdate
}

type statusUpdate struct{ job, status string }

func (w *statusWriter) flush(ctx context.Context) error {
	for len(w.queue) > 0 {
		if err := w.publish(ctx, w.queue[0]); err != nil {
			return fmt.Errorf("publish the status of %s: %w", w.queue[0].job, err)
		}
		w.queue = w.queue[1:]
	}
	return nil
}

func (w *statusWriter) publish(ctx context.Context, update statusUpdate) error {
	put := clientv3.OpPut(update.job, update.status)
	if !w.isFixed {
		_, err := sendOnce(ctx, w.client, put)
		return err
	}

	// A successful write changes the mod revision, so no earlier attempt can take effect after it.
	read, err := send(ctx, w.client, clientv3.OpGet(update.job))
	if err != nil {
		return err
	}
	r, err := send(ctx, w.client, guarded(isUnchanged(update.job, read.Get().Header.Revision), put))
	if err == nil && !r.Txn().Succeeded {
		return errors.New("the key has changed since the read")
	}
	return err
}

func testStatus(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
	const jobs = 10
	writer := &statusWriter{client: cluster.Client(), isFixed: isFixed}
	for i := range jobs {
		job := fmt.Sprint("job/", i)
		writer.queue = append(writer.queue, statusUpdate{job, "running"}, statusUpdate{job, "done"})
	}
	go every(t.Context(), 2*time.Second, writer.flush) //nolint:errcheck // it ends with the test

	cluster.WaitForFaults()
	time.Sleep(30 * time.Second) // a late write has taken effect by then
	reader := cluster.ReliableClient()
	cluster.Eventually(2*time.Minute, func(ctx context.Context) error {
		r, err := reader.Get(ctx, "job/", clientv3.WithPrefix())
		if err != nil {
			return err
		}
		for _, pair := range r.Kvs {
			if string(pair.Value) != "done" {
				return fmt.Errorf("%s is done, but its status is %s", pair.Key, pair.Value)
			}
		}
		if r.Count != jobs {
			return fmt.Errorf("%d of %d jobs have a status", r.Count, jobs)
		}
		return nil
	})
}
