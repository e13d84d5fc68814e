package styles

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
)

// An invoicer issues consecutive invoice numbers while it is the leader.
//
// Style: a 5-second session, a ticker, a timeout per write, and a leader flag that a deferred call resets.
// Bug: its write is unconditional, so a leader whose lease has expired issues the same numbers as its successor.
type invoicer struct {
	client   *clientv3.Client
	isFixed  bool
	issue    func(n int)
	isLeader atomic.Bool
}

func (v *invoicer) run(ctx context.Context) error {
	return retry(ctx, v.lead)
}

// lead wins an election and serves one term. It always returns an error.
func (v *invoicer) lead(ctx context.Context) error {
	session, err := newSession(ctx, v.client, 5*time.Second)
	if err != nil {
		return err
	}
	defer session.Close() //nolint:errcheck // the lease expires anyway

	election := concurrency.NewElection(session, "leader")
	campaign := func(ctx context.Context) error { return election.Campaign(ctx, "me") }
	if err := retry(clientv3.WithRequireLeader(session.Ctx()), campaign); err != nil {
		return err
	}
	v.isLeader.Store(true)
	defer v.isLeader.Store(false)

	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	n, _, err := getInt(ctx, v.client, "invoice")
	for err == nil { // an error ends the term, or else a late write could undo the later ones of this term
		select {
		case <-session.Done():
			return concurrency.ErrSessionExpired
		case <-ticker.C:
			n++
			err = v.next(ctx, election, n)
		}
	}
	return err
}

func (v *invoicer) next(ctx context.Context, election *concurrency.Election, n int) error {
	write := clientv3.OpPut("invoice", strconv.Itoa(n))
	if v.isFixed {
		write = guarded(clientv3.Compare(clientv3.CreateRevision(election.Key()), "=", election.Rev()), write)
	}
	r, err := sendOnce(ctx, v.client, write)
	if err != nil {
		return err
	}
	if v.isFixed && !r.Txn().Succeeded {
		return concurrency.ErrElectionNotLeader
	}
	v.issue(n)
	return nil
}

func testLeader(t *testing.T, cluster *etcdtest.Cluster, isFixed bool) {
	var issued sync.Map
	var count atomic.Int64
	issue := func(n int) {
		count.Add(1)
		if _, isDuplicate := issued.LoadOrStore(n, true); isDuplicate && !t.Failed() {
			t.Errorf("there are two invoices with the number %d", n)
		}
	}
	startReplicas(cluster, 3, func(client *clientv3.Client) {
		replica := &invoicer{client: client, isFixed: isFixed, issue: issue}
		serve(t.Context(), client, replica.run)
	})
	checkProgress(cluster, 2*time.Minute, &count)
}
