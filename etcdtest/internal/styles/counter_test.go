package styles

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// increment adds 1 to a counter. After an error, the addition may or may not have happened.
//
// Style: a call with an overall deadline and a timeout per request, which backs off after conflicts.
// Bug: the write is unconditional, so two clients that read the same number write the same sum.
func increment(ctx context.Context, client *clientv3.Client, key string, isFixed bool) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()

	for backoff := 10 * time.Millisecond; ; backoff = min(2*backoff, time.Second) {
		n, revision, err := getInt(ctx, client, key)
		if err != nil {
			return err
		}

		write := clientv3.OpPut(key, strconv.Itoa(n+1))
		if isFixed {
			write = guarded(clientv3.Compare(clientv3.ModRevision(key), "=", revision), write)
		}
		r, err := sendOnce(ctx, client, write) // a retry after an error could count twice
		if err != nil || !isFixed || r.Txn().Succeeded {
			return err
		}

		logger.Debug("conflict", "key", key, "revision", revision)
		if err := sleep(ctx, backoff); err != nil {
			return err
		}
	}
}

func testCounter(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
	var done, unknown atomic.Int64
	var workers sync.WaitGroup
	for range 3 {
		workers.Add(1)
		go func() {
			defer workers.Done()
			client := cluster.Client()
			for range 20 {
				if increment(t.Context(), client, "n", isFixed) == nil {
					done.Add(1)
				} else {
					unknown.Add(1)
				}
				time.Sleep(time.Second)
			}
		}()
	}
	workers.Wait()

	cluster.WaitForFaults()
	n, _, err := getInt(t.Context(), cluster.ReliableClient(), "n")
	if err != nil || int64(n) < done.Load() || int64(n) > done.Load()+unknown.Load() {
		t.Errorf("%d additions succeeded, %d may have, and the counter is %d (%v)", done.Load(), unknown.Load(), n, err)
	}
}
