package direct

import (
	"errors"
	"testing"
	"time"

	"github.com/go-dev-frame/sponge/pkg/dlock"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// The context of the session ends one TTL after NewEtcd, which stops the renewals while the lock is still held.
func TestSponge(t *testing.T) {
	client := connect(t, startEtcd(t))
	must(0, must(dlock.NewEtcd(client, "my-lock", ttlSeconds)).Lock(t.Context()))

	time.Sleep(3 * ttl)

	if must(must(dlock.NewEtcd(client, "my-lock", ttlSeconds)).TryLock(t.Context())) {
		t.Error("a second client takes a lock that is still held")
	}
}

// A session without that deadline keeps the lock.
func TestHoldControl(t *testing.T) {
	client := connect(t, startEtcd(t))
	must(0, concurrency.NewMutex(newSession(client), "my-lock").Lock(t.Context()))

	time.Sleep(3 * ttl)

	if err := concurrency.NewMutex(newSession(client), "my-lock").TryLock(t.Context()); !errors.Is(err, concurrency.ErrLocked) {
		t.Errorf("TryLock returned %v, although the lock is still held", err)
	}
}
