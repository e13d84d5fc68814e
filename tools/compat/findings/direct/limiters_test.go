package direct

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/mennanov/limiters"
)

// When LockEtcd.Lock fails, it keeps renewing its lease, so the key that it has created blocks everyone else.
func TestLimiters(t *testing.T) {
	limit := func(address string) error {
		logger := limiters.NewStdLogger()
		lock := limiters.NewLockEtcd(connect(t, address), "my-lock", logger)
		bucket := limiters.NewTokenBucket(10, time.Second, lock, limiters.NewTokenBucketInMemory(), limiters.NewSystemClock(), logger)
		_, err := bucket.Limit(within(t, 3*ttl))
		return err
	}
	etcd := startEtcd(t)

	proxy := startProxy(t, etcd)
	proxy.responses.loseNext("my-lock")
	if limit(proxy.address) == nil {
		t.Fatal("the response wasn't lost")
	}

	if err := limit(etcd); errors.Is(err, context.DeadlineExceeded) {
		t.Error("a failed Lock still blocks other clients")
	} else if err != nil {
		t.Fatal(err)
	}
}
