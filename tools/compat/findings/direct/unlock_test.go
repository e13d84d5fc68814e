package direct

import (
	"context"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"
)

func TestUnlock(t *testing.T) {
	retryUnlock(t, func(ctx context.Context, _ *clientv3.Client, mutex *concurrency.Mutex) error {
		return mutex.Unlock(ctx)
	})
}

// A delete that compares the key's create revision can't hit a later acquisition.
func TestUnlockControl(t *testing.T) {
	retryUnlock(t, func(ctx context.Context, client *clientv3.Client, mutex *concurrency.Mutex) error {
		_, err := client.Txn(ctx).If(mutex.IsOwner()).Then(clientv3.OpDelete(mutex.Key())).Commit()
		return err
	})
}

// retryUnlock loses the response to an unlock, and retries it after the same session has taken the lock again.
func retryUnlock(t *testing.T, unlock func(context.Context, *clientv3.Client, *concurrency.Mutex) error) {
	type loseResponse struct{}
	lose := func(ctx context.Context, method string, request, response any, conn *grpc.ClientConn,
		send grpc.UnaryInvoker, options ...grpc.CallOption,
	) error {
		err := send(ctx, method, request, response, conn, options...)
		if ctx.Value(loseResponse{}) != nil {
			return context.DeadlineExceeded
		}
		return err
	}
	client := connect(t, startEtcd(t), grpc.WithChainUnaryInterceptor(lose))
	session := newSession(client)
	first, second := concurrency.NewMutex(session, "k"), concurrency.NewMutex(session, "k")

	must(0, first.Lock(t.Context()))
	if unlock(context.WithValue(t.Context(), loseResponse{}, true), client, first) == nil {
		t.Fatal("the response wasn't lost")
	}
	must(0, second.Lock(t.Context()))
	must(0, unlock(t.Context(), client, first))

	if must(client.Get(t.Context(), second.Key())).Count == 0 {
		t.Error("an old Unlock releases a later acquisition")
	}
}
