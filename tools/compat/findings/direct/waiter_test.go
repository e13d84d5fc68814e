package direct

import (
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"
)

func TestElection(t *testing.T) {
	expireWaiter(t, func(s *concurrency.Session) error { return concurrency.NewElection(s, "k").Campaign(t.Context(), "") })
}

func TestRWMutex(t *testing.T) {
	expireWaiter(t, func(s *concurrency.Session) error { return recipe.NewRWMutex(s, "k").Lock() })
}

// Mutex checks that its key still exists after the wait.
func TestWaiterControl(t *testing.T) {
	expireWaiter(t, func(s *concurrency.Session) error { return concurrency.NewMutex(s, "k").Lock(t.Context()) })
}

// expireWaiter lets a second session wait behind a holder, and then revokes the waiter's lease before the holder leaves.
func expireWaiter(t *testing.T, acquire func(*concurrency.Session) error) {
	client := connect(t, startEtcd(t))
	holder, waiter := newSession(client), newSession(client)
	must(0, acquire(holder))

	result := make(chan error)
	go func() { result <- acquire(waiter) }()
	for must(client.Get(t.Context(), "k/", clientv3.WithPrefix())).Count < 2 {
		time.Sleep(10 * time.Millisecond)
	}
	must(client.Revoke(t.Context(), waiter.Lease()))
	must(0, holder.Close())

	if <-result == nil {
		t.Error("a waiter wins although its lease has expired")
	}
}
