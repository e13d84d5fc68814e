package simulated

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	elector "github.com/go-co-op/gocron-etcd-elector"
	plugin "github.com/go-micro/plugins/v4/sync/etcd"
	"go-micro.dev/v4/sync"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
)

func TestGocron(t *testing.T) {
	campaignAlone(t, func(ctx context.Context, client *clientv3.Client) (isLeader func() bool) {
		var candidate *elector.Elector
		retry(ctx, func() (err error) {
			candidate, err = elector.NewElectorWithClient(ctx, client, elector.WithTTL(ttlSeconds))
			return err
		})
		go retry(ctx, func() error { return candidate.Start("k") })
		return func() bool { return candidate.IsLeader(ctx) == nil }
	})
}

func TestCampaignControl(t *testing.T) {
	campaignAlone(t, func(ctx context.Context, client *clientv3.Client) (isLeader func() bool) {
		var isLeading atomic.Bool
		go retry(ctx, func() error {
			session, err := win(ctx, client)
			if err != nil {
				return err
			}
			isLeading.Store(true)
			<-session.Done()
			isLeading.Store(false)
			return errors.New("the session ended")
		})
		return isLeading.Load
	})
}

// campaignAlone starts a single candidate, which must lead once the faults are over.
func campaignAlone(t *testing.T, start func(context.Context, *clientv3.Client) (isLeader func() bool)) {
	run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		isLeader := start(t.Context(), cluster.Client())
		cluster.WaitForFaults()

		cluster.Eventually(time.Minute, func(context.Context) error {
			if !isLeader() {
				return errors.New("the only candidate never becomes the leader")
			}
			return nil
		})
	})
}

func TestGoMicroStatus(t *testing.T) {
	replaceLeader(t, func(_ context.Context, cluster *etcdtest.Cluster) (lost <-chan bool, err error) {
		leader, err := plugin.NewSync(sync.Nodes(cluster.Endpoints()...)).Leader("k")
		if err != nil {
			return nil, err
		}
		return leader.Status(), nil
	})
}

func TestStatusControl(t *testing.T) {
	replaceLeader(t, func(ctx context.Context, cluster *etcdtest.Cluster) (lost <-chan struct{}, err error) {
		session, err := win(ctx, cluster.Client())
		if err != nil {
			return nil, err
		}
		return session.Done(), nil
	})
}

// replaceLeader elects a leader. If a second candidate wins after the faults, the first must learn that it has lost.
func replaceLeader[T any](t *testing.T, lead func(context.Context, *etcdtest.Cluster) (lost <-chan T, err error)) {
	run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		lost, err := lead(t.Context(), cluster)
		if err != nil {
			return
		}
		cluster.WaitForFaults()

		var isReplaced atomic.Bool
		go func() {
			_, err := lead(t.Context(), cluster)
			isReplaced.Store(err == nil)
		}()
		select {
		case <-lost:
		case <-time.After(5 * time.Minute):
			if isReplaced.Load() {
				t.Error("a replaced leader is never told")
			}
		}
	})
}

// win returns a session that has won the election.
func win(ctx context.Context, client *clientv3.Client) (*concurrency.Session, error) {
	session, err := newSession(client)
	if err != nil {
		return nil, err
	}
	if err := concurrency.NewElection(session, "k").Campaign(ctx, ""); err != nil {
		session.Close()
		return nil, err
	}
	return session, nil
}
