package seats

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

func TestOnRealEtcd(t *testing.T) {
	endpoint := os.Getenv("ETCD_ENDPOINT")
	if endpoint == "" {
		t.Skip("set ETCD_ENDPOINT to run this test")
	}

	// The first transaction takes effect, but its caller sees an error.
	errLost, isLost := errors.New("the response was lost"), false
	lose := func(ctx context.Context, method string, request, response any, conn *grpc.ClientConn,
		send grpc.UnaryInvoker, options ...grpc.CallOption) error {
		err := send(ctx, method, request, response, conn, options...)
		if method == "/etcdserverpb.KV/Txn" && !isLost {
			isLost = true
			return errLost
		}
		return err
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   []string{endpoint},
		DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(lose)},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()

	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second) // three TTLs
	defer cancel()
	if _, err := acquire(ctx, client); !errors.Is(err, errLost) {
		t.Fatalf("the first attempt returned %v instead of the lost response", err)
	}
	if _, err := acquire(ctx, client); err != nil {
		t.Errorf("nobody holds the lock, but a newcomer can't take it: %v", err)
	}
}
