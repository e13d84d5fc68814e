package styles

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// A cronJob runs a task if it gets a lock, which is a single key. The task is idempotent, so it needs no fencing.
//
// Style: a hand-written try-lock on a ticker, with a 30-second session and a deferred release.
// Bug: it deletes the key by name, so a holder that continues after a pause releases its successor's lock.
type cronJob struct {
	client   *clientv3.Client
	isFixed  bool
	released func(by, owner string) // the audit log
}

const cronLock = "cron/lock"

func (j *cronJob) runOnce(ctx context.Context) error {
	session, err := newSession(ctx, j.client, 30*time.Second)
	if err != nil {
		return err
	}
	defer session.Close() //nolint:errcheck // the lease expires anyway

	me := fmt.Sprintf("%x", session.Lease())
	isFree := clientv3.Compare(clientv3.CreateRevision(cronLock), "=", 0)
	put := clientv3.OpPut(cronLock, me, clientv3.WithLease(session.Lease()))
	r, err := send(session.Ctx(), j.client, guarded(isFree, put, clientv3.OpGet(cronLock)))
	if err != nil {
		return err
	}
	if !r.Txn().Succeeded && string(r.Txn().Responses[0].GetResponseRange().Kvs[0].Value) != me {
		return nil // another replica runs the task
	}
	defer cleanUp(ctx, func(ctx context.Context) error { return j.release(ctx, me) })

	return sleep(session.Ctx(), 8*time.Second) // the task
}

func (j *cronJob) release(ctx context.Context, me string) error {
	var isMine []clientv3.Cmp
	if j.isFixed {
		isMine = append(isMine, clientv3.Compare(clientv3.Value(cronLock), "=", me))
	}
	r, err := j.client.Txn(ctx).If(isMine...).Then(clientv3.OpDelete(cronLock, clientv3.WithPrevKV())).Commit()
	if err != nil || !r.Succeeded {
		return err
	}
	for _, deleted := range r.Responses[0].GetResponseDeleteRange().PrevKvs {
		j.released(me, string(deleted.Value))
	}
	return nil
}

func testUnlock(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
	var releases atomic.Int64
	released := func(by, owner string) {
		releases.Add(1)
		if by != owner {
			t.Errorf("session %s released the lock of session %s", by, owner)
		}
	}
	startReplicas(cluster, 2, func(client *clientv3.Client) {
		job := &cronJob{client: client, isFixed: isFixed, released: released}
		_ = every(t.Context(), 10*time.Second, job.runOnce)
	})
	checkProgress(cluster, 3*time.Minute, &releases)
}
