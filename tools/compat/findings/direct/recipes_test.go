package direct

import (
	"context"
	"errors"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"
	"google.golang.org/grpc"
)

// Both symptoms come from waitEvents, which returns a nil event instead of its watch's error.
func TestRecipes(t *testing.T) {
	t.Run("Queue", func(t *testing.T) {
		defer func() {
			if p := recover(); p != nil {
				t.Errorf("Dequeue panics: %v", p)
			}
		}()
		recipe.NewQueue(compactingClient(t), "queue").Dequeue()
	})

	t.Run("Barrier", func(t *testing.T) {
		barrier := recipe.NewBarrier(compactingClient(t), "barrier")
		must(0, barrier.Hold())
		if barrier.Wait() == nil {
			t.Error("Wait passes a barrier that is still held")
		}
	})
}

// Mutex returns its watch's error.
func TestCompactionControl(t *testing.T) {
	client := compactingClient(t)
	must(0, concurrency.NewMutex(newSession(client), "k").Lock(t.Context()))

	if err := concurrency.NewMutex(newSession(client), "k").Lock(t.Context()); !errors.Is(err, rpctypes.ErrCompacted) {
		t.Errorf("Lock returned %v instead of the compaction", err)
	}
}

// compactingClient starts etcd and returns a client whose watches arrive just after a compaction, as they can after a
// reconnection.
func compactingClient(t *testing.T) *clientv3.Client {
	etcd := startEtcd(t)
	admin := connect(t, etcd)
	compact := func(ctx context.Context, stream *grpc.StreamDesc, conn *grpc.ClientConn, method string,
		open grpc.Streamer, options ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		if stream.StreamName == "Watch" {
			must(admin.Put(t.Context(), "other", ""))
			must(admin.Compact(t.Context(), must(admin.Put(t.Context(), "other", "")).Header.Revision))
		}
		return open(ctx, stream, conn, method, options...)
	}
	return connect(t, etcd, grpc.WithChainStreamInterceptor(compact))
}
