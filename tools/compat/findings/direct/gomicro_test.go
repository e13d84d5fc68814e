package direct

import (
	"errors"
	"testing"
	"time"

	plugin "github.com/go-micro/plugins/v4/sync/etcd"
	"go-micro.dev/v4/sync"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// When Lock fails, it keeps renewing its lease, so the key that it has created blocks everyone else.
func TestGoMicroLock(t *testing.T) {
	lock := func(address string) error {
		return plugin.NewSync(sync.Nodes(address)).Lock("my-lock", sync.LockTTL(ttl), sync.LockWait(3*ttl))
	}
	etcd := startEtcd(t)

	proxy := startProxy(t, etcd)
	proxy.responses.loseNext("my-lock")
	if lock(proxy.address) == nil {
		t.Fatal("the response wasn't lost")
	}

	if err := lock(etcd); errors.Is(err, sync.ErrLockTimeout) {
		t.Error("a failed Lock still blocks other clients")
	} else if err != nil {
		t.Fatal(err)
	}
}

// Status waits for a leader with a different value, but every candidate's value is the name of the election.
func TestGoMicroStatus(t *testing.T) {
	etcd := startEtcd(t)
	lost := must(plugin.NewSync(sync.Nodes(etcd)).Leader("my-election")).Status()

	admin := connect(t, etcd)
	must(admin.Revoke(t.Context(), must(admin.Leases(t.Context())).Leases[0].ID)) // as if it had expired
	must(plugin.NewSync(sync.Nodes(etcd)).Leader("my-election"))

	select {
	case <-lost:
	case <-time.After(3 * ttl):
		t.Error("a replaced leader is never told")
	}
}

// With a different value for each candidate, the same approach works.
func TestStatusControl(t *testing.T) {
	client := connect(t, startEtcd(t))
	session := newSession(client)
	election := concurrency.NewElection(session, "my-election")
	must(0, election.Campaign(t.Context(), "first"))
	leaders := election.Observe(within(t, 3*ttl))

	must(client.Revoke(t.Context(), session.Lease()))
	must(0, concurrency.NewElection(newSession(client), "my-election").Campaign(t.Context(), "second"))

	for leader := range leaders {
		if string(leader.Kvs[0].Value) != "first" {
			return
		}
	}
	t.Error("a replaced leader is never told")
}
