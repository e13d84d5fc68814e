package styles

import (
	"context"
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// book books a seat for a guest, and returns false if somebody else has it.
//
// Style: a request handler with a timeout per attempt, exponential backoff and a deferred access log.
// Bug: after a lost response, the retry mistakes its own booking for somebody else's.
func book(ctx context.Context, client *clientv3.Client, seat, guest string, isFixed bool) (isBooked bool, err error) {
	start := time.Now()
	defer func() { logger.Info("book", "seat", seat, "booked", isBooked, "error", err, "took", time.Since(start)) }()

	isFree := clientv3.Compare(clientv3.CreateRevision(seat), "=", 0)
	r, err := send(ctx, client, guarded(isFree, clientv3.OpPut(seat, guest), clientv3.OpGet(seat)))
	if err != nil {
		return false, fmt.Errorf("book %s: %w", seat, err)
	}
	if isFixed && !r.Txn().Succeeded {
		return string(r.Txn().Responses[0].GetResponseRange().Kvs[0].Value) == guest, nil
	}
	return r.Txn().Succeeded, nil
}

func testSeats(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
	client := cluster.Client()
	for seat := range 30 {
		if isBooked, err := book(t.Context(), client, fmt.Sprint("seat/", seat), "ann", isFixed); !isBooked {
			t.Errorf("seat %d is taken, and nobody else books seats (%v)", seat, err)
		}
		time.Sleep(time.Second)
	}
}
