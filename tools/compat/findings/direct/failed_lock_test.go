package direct

import (
	"testing"

	"go.etcd.io/etcd/client/v3/concurrency"
)

// This is the control for limiters, kvtools, go-micro's Lock, and gocsi. After the same lost response, Mutex.Lock
// returns an error, and closing its session frees the lock.
func TestFailedLockControl(t *testing.T) {
	etcd := startEtcd(t)
	proxy := startProxy(t, etcd)
	session := newSession(connect(t, proxy.address))

	proxy.responses.loseNext("my-lock")
	if concurrency.NewMutex(session, "my-lock").Lock(t.Context()) == nil {
		t.Fatal("the response wasn't lost")
	}
	session.Close()

	if err := concurrency.NewMutex(newSession(connect(t, etcd)), "my-lock").Lock(within(t, 3*ttl)); err != nil {
		t.Errorf("a failed Lock still blocks other clients: %v", err)
	}
}
