package simulated

import (
	"context"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// ttl is the lifetime of a lease that isn't renewed, and ttlSeconds is the same for APIs that take a number.
const (
	ttlSeconds = 5
	ttl        = ttlSeconds * time.Second
)

// run leaves out the permanent faults, since surviving those depends on client settings that few libraries expose.
func run(t *testing.T, test func(*testing.T, *etcdtest.Cluster), without ...faults.Kind) {
	t.Helper()
	etcdtest.Run(t, test, etcdtest.Seeds(10), etcdtest.Without(append(faults.Permanent(), without...)...))
}

// must is for steps that no fault can hit.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// addresses is for libraries that create their own client.
func addresses(cluster *etcdtest.Cluster) (all []string) {
	for _, endpoint := range cluster.Endpoints() {
		all = append(all, strings.TrimPrefix(endpoint, "http://"))
	}
	return all
}

func newSession(client *clientv3.Client) (*concurrency.Session, error) {
	return concurrency.NewSession(client, concurrency.WithTTL(ttlSeconds))
}

func retry(ctx context.Context, do func() error) {
	for do() != nil && ctx.Err() == nil {
		time.Sleep(time.Second)
	}
}
