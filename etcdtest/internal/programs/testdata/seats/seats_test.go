package seats

import (
	"context"
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// book reserves a seat, retrying until it receives a response. It returns false if the seat is taken.
func book(ctx context.Context, client *clientv3.Client, seat string) bool {
	for {
		r, err := client.Txn(ctx).
			If(clientv3.Compare(clientv3.CreateRevision(seat), "=", 0)).
			Then(clientv3.OpPut(seat, "taken")).
			Commit()
		if err == nil {
			return r.Succeeded
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func TestBook(t *testing.T) {
	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for seat := range 30 {
			if !book(t.Context(), client, fmt.Sprint("seat/", seat)) {
				t.Errorf("seat %d is taken, and nobody else books seats", seat)
			}
			time.Sleep(time.Second)
		}
	})
}
