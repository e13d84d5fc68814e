package direct

import (
	"context"
	"errors"
	"testing"

	"github.com/kvtools/etcdv3"
	"github.com/kvtools/valkeyrie/store"
)

// When Lock fails, it keeps renewing its lease, so the key that it has created blocks everyone else.
func TestKvtools(t *testing.T) {
	newLock := func(address string) store.Locker {
		kv := must(etcdv3.New(t.Context(), []string{address}, nil))
		return must(kv.NewLock(t.Context(), "my-lock", &store.LockOptions{TTL: ttl}))
	}
	etcd := startEtcd(t)

	proxy := startProxy(t, etcd)
	proxy.responses.loseNext("my-lock")
	failed := newLock(proxy.address)
	if _, err := failed.Lock(t.Context()); err == nil {
		t.Fatal("the response wasn't lost")
	}
	failed.Unlock(t.Context()) // even this doesn't remove the key

	if _, err := newLock(etcd).Lock(within(t, 3*ttl)); errors.Is(err, context.DeadlineExceeded) {
		t.Error("a failed Lock still blocks other clients")
	} else if err != nil {
		t.Fatal(err)
	}
}
