package simulated

import (
	"context"
	"errors"
	"testing"
	"time"

	gocsi "github.com/dell/gocsi/middleware/serialvolume/etcd"
	plugin "github.com/go-micro/plugins/v4/sync/etcd"
	"github.com/kvtools/etcdv3"
	"github.com/kvtools/valkeyrie/store"
	"github.com/mennanov/limiters"
	"github.com/sirupsen/logrus"
	"go-micro.dev/v4/sync"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
)

const maxWait = time.Minute

// failLock calls lock under faults. If that fails, nobody holds the lock, so a new client must be able to take it.
func failLock(t *testing.T, lock func(context.Context, *etcdtest.Cluster) error) {
	run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		err := lock(t.Context(), cluster)
		cluster.WaitForFaults()
		if err == nil {
			return
		}

		ctx, cancel := context.WithTimeout(t.Context(), maxWait)
		defer cancel()
		if err := lock(ctx, cluster); errors.Is(err, context.DeadlineExceeded) || errors.Is(err, sync.ErrLockTimeout) {
			t.Error("a failed Lock still blocks other clients")
		} else if err != nil {
			t.Fatal(err)
		}
	})
}

func TestLimiters(t *testing.T) {
	failLock(t, func(ctx context.Context, cluster *etcdtest.Cluster) error {
		return limiters.NewLockEtcd(cluster.Client(), "k", limiters.NewStdLogger()).Lock(ctx)
	})
}

func TestKvtools(t *testing.T) {
	failLock(t, func(ctx context.Context, cluster *etcdtest.Cluster) error {
		lock, err := must(etcdv3.New(ctx, addresses(cluster), nil)).NewLock(ctx, "k", &store.LockOptions{TTL: ttl})
		if err != nil {
			return err
		}
		_, err = lock.Lock(ctx)
		return err
	})
}

func TestGoMicroLock(t *testing.T) {
	failLock(t, func(_ context.Context, cluster *etcdtest.Cluster) error {
		return plugin.NewSync(sync.Nodes(cluster.Endpoints()...)).Lock("k", sync.LockTTL(ttl), sync.LockWait(maxWait))
	})
}

func TestFailedLockControl(t *testing.T) {
	failLock(t, func(ctx context.Context, cluster *etcdtest.Cluster) error {
		session, err := newSession(cluster.Client())
		if err != nil {
			return err
		}
		if err = concurrency.NewMutex(session, "k").Lock(ctx); err != nil {
			session.Close()
		}
		return err
	})
}

func TestGocsi(t *testing.T) {
	run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		lock, err := must(gocsi.New(t.Context(), "csi", ttl, new(cluster.Config()))).GetLockWithID(t.Context(), "k")
		if err != nil {
			return
		}

		defer func() {
			if p := recover(); p != nil {
				t.Errorf("TryLock panics: %s", p.(*logrus.Entry).Message)
			}
		}()
		lock.TryLock(maxWait)
	})
}
