package styles

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
)

// addMember appends a name to a list that a lock protects. It is modeled on the lost updates in Jepsen's analysis of
// etcd's locks, https://jepsen.io/analyses/etcd-3.4.3, but keeps the list in etcd.
//
// Style: a read-modify-write under a 2-second session, in which every request ends with the session's context.
// Bug: a holder that is paused before its write overwrites what its successors have added.
func addMember(ctx context.Context, client *clientv3.Client, name string, isFixed bool) error {
	return withMutex(ctx, client, "lock", 2*time.Second, func(ctx context.Context, mutex *concurrency.Mutex) error {
		members, err := getMembers(ctx, client)
		if err != nil {
			return err
		}

		write := clientv3.OpPut("members", strings.Join(append(members, name), " "))
		if isFixed {
			write = guarded(mutex.IsOwner(), write)
		}
		r, err := sendOnce(ctx, client, write)
		if err == nil && isFixed && !r.Txn().Succeeded {
			return concurrency.ErrSessionExpired
		}
		return err
	})
}

func getMembers(ctx context.Context, client *clientv3.Client) ([]string, error) {
	r, err := send(ctx, client, clientv3.OpGet("members"))
	if err != nil || r.Get().Count == 0 {
		return nil, err
	}
	return strings.Fields(string(r.Get().Kvs[0].Value)), nil
}

func testMembers(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
	var names, count atomic.Int64
	var added sync.Map
	startReplicas(cluster, 2, func(client *clientv3.Client) {
		_ = every(t.Context(), 3*time.Second, func(ctx context.Context) error {
			name := strconv.FormatInt(names.Add(1), 10)
			err := addMember(ctx, client, name, isFixed)
			if err == nil {
				added.Store(name, true)
				count.Add(1)
			}
			return err
		})
	})
	checkProgress(cluster, 2*time.Minute, &count)

	// The replicas still run, so collect the acknowledged names before reading the list.
	var acknowledged []string
	for name := range added.Range {
		acknowledged = append(acknowledged, name.(string))
	}
	slices.Sort(acknowledged)
	members, err := getMembers(t.Context(), cluster.ReliableClient())
	for _, name := range acknowledged {
		if !slices.Contains(members, name) {
			t.Fatalf("member %s was added, and is not in the list (%v)", name, err)
		}
	}
}
