package programs

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
)

// WriteLocked writes to a ledger while it holds a lock. It is wrong: if the process pauses for longer than its lease,
// another client gets the lock, and this one keeps writing.
func WriteLocked(ctx context.Context, client *clientv3.Client, ledger *etcdtest.Lock) error {
	return withLock(ctx, client, func(token int64) error {
		ledger.Touch(token)
		return nil
	})
}

// WriteFenced writes to a ledger while it holds a lock. The ledger rejects a fencing token that is lower than one
// that it has already seen.
func WriteFenced(ctx context.Context, client *clientv3.Client, ledger *etcdtest.Lock) error {
	return withLock(ctx, client, ledger.TouchFenced)
}

// withLock writes ten times while it holds the lock. The token is higher than those of all earlier holders.
func withLock(ctx context.Context, client *clientv3.Client, write func(token int64) error) error {
	session, err := concurrency.NewSession(client) // with the default TTL of 60 s
	if err != nil {
		return err
	}
	defer session.Close()
	mutex := concurrency.NewMutex(session, "ledger")
	if err := mutex.Lock(clientv3.WithRequireLeader(ctx)); err != nil {
		return err
	}
	for range 10 {
		if err := write(mutex.Header().Revision); err != nil {
			return err
		}
		time.Sleep(500 * time.Millisecond)
	}
	return mutex.Unlock(ctx)
}

// AcquireAndLeak takes a lock, which the caller releases by closing the session. It is wrong: Lock can fail after
// creating its key, and the abandoned session then keeps that key alive and blocks everyone else.
func AcquireAndLeak(ctx context.Context, client *clientv3.Client, name string) (*concurrency.Session, error) {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(5))
	if err != nil {
		return nil, err
	}
	if err := concurrency.NewMutex(session, name).Lock(ctx); err != nil {
		return nil, err
	}
	return session, nil
}

// Acquire takes a lock, which the caller releases by closing the session.
func Acquire(ctx context.Context, client *clientv3.Client, name string) (*concurrency.Session, error) {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(5))
	if err != nil {
		return nil, err
	}
	if err := concurrency.NewMutex(session, name).Lock(ctx); err != nil {
		session.Close() // even if the revocation fails, the renewals stop and the key expires
		return nil, err
	}
	return session, nil
}
