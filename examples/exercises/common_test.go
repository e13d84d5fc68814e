// Package exercises has the transaction exercises of the playground as Go tests, on etcd's own client.
//
// Each file begins with a test that has a first attempt. Remove skipUnsolved, run it, read the counterexample, and
// correct the transaction:
//
//	go test ./examples/exercises -run TestCounter -v
//
// The rest of the file has the clients and the rules. answers_test.go has solutions.
//
// A test reports fewer schedules than the playground does, because it skips request orders that look the same to every
// client.
package exercises

import (
	"slices"
	"strconv"
	"sync"
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// explore checks a test under every schedule with up to maxFaults faults, other than those to skip.
func explore(t *testing.T, test func(*testing.T, *etcdtest.Cluster), maxFaults int, skip ...faults.Kind) {
	t.Helper()
	// No client looks at the time, or shares a variable with another, so delays make no difference.
	skip = append(skip, faults.SlowResponse)
	// As in the playground, one error stands for all after which a request may have taken effect.
	skip = append(skip, faults.Crash, faults.Partition, faults.Transfer)

	options := []etcdtest.Option{etcdtest.MaxFaults(maxFaults), etcdtest.MaxDelay(0), etcdtest.Without(skip...)}
	etcdtest.Explore(t, test, append(options, extraOptions...)...)
}

// isUnknown reports whether err is that error, as opposed to one for an invalid transaction.
func isUnknown(err error) bool { return status.Code(err) == codes.Unavailable }

// setUp puts keys and values in one transaction.
func setUp(t *testing.T, reliable *clientv3.Client, pairs ...string) {
	t.Helper()
	var puts []clientv3.Op
	for pair := range slices.Chunk(pairs, 2) {
		puts = append(puts, clientv3.OpPut(pair[0], pair[1]))
	}
	commit(t, reliable.Txn(t.Context()).Then(puts...))
}

// commit commits a transaction that can't time out.
func commit(t *testing.T, txn clientv3.Txn) *clientv3.TxnResponse {
	t.Helper()
	r, err := txn.Commit()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// key is a key as it was read. It is all zero if the key does not exist.
type key struct {
	Value                                       []byte
	CreateRevision, ModRevision, Version, Lease int64
}

func (k key) text() string { return string(k.Value) }

func (k key) number() int {
	n, _ := strconv.Atoi(k.text())
	return n
}

// get reads a key.
func get(t *testing.T, client *clientv3.Client, name string) key {
	t.Helper()
	r, err := client.Get(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	return newStore(r.Kvs)[name]
}

// concurrently runs the programs of the clients, and waits for them.
func concurrently(programs ...func()) {
	var all sync.WaitGroup
	for _, program := range programs {
		all.Go(program)
	}
	all.Wait()
}

// maxAttempts ends a client whose transaction keeps failing.
const maxAttempts = 6

// store has the keys of one revision.
type store map[string]key

func newStore(pairs []*mvccpb.KeyValue) store {
	s := store{}
	for _, pair := range pairs {
		s[string(pair.Key)] = key{pair.Value, pair.CreateRevision, pair.ModRevision, pair.Version, pair.Lease}
	}
	return s
}

// change is the store before and after a step.
type change struct{ before, after store }

// wrote reports whether the step has put or deleted a key.
func (c change) wrote(name string) bool {
	return c.before[name].ModRevision != c.after[name].ModRevision
}

// added returns what the step has added to the number in a key.
func (c change) added(name string) int { return c.after[name].number() - c.before[name].number() }

// rules collects checks while the clients run, and makes them afterwards. Reading the store in between would add
// requests, and so schedules.
type rules struct {
	mu     sync.Mutex
	checks []func(revisions []store)
}

func (r *rules) add(check func(revisions []store)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.checks = append(r.checks, check)
}

// after adds a check of the change that a transaction has made.
func (r *rules) after(response *clientv3.TxnResponse, check func(change)) {
	revision, previous := response.Header.Revision, response.Header.Revision
	for _, op := range response.Responses {
		if op.GetResponsePut() != nil || op.GetResponseDeleteRange().GetDeleted() > 0 {
			previous = revision - 1
		}
	}
	r.add(func(revisions []store) { check(change{revisions[previous], revisions[revision]}) })
}

// always adds a check of each change after the first setUp, which has the revision 2.
func (r *rules) always(check func(change)) {
	r.add(func(revisions []store) {
		for i := 3; i < len(revisions); i++ {
			check(change{revisions[i-1], revisions[i]})
		}
	})
}

// check reads every revision of the store, and makes the checks.
func (r *rules) check(t *testing.T, cluster *etcdtest.Cluster, reliable *clientv3.Client) {
	t.Helper()
	last, err := reliable.Get(t.Context(), "other") // a delayed request can still arrive before this one
	if err != nil {
		t.Fatal(err)
	}

	cluster.EndFaults()

	var reads []clientv3.Op
	for revision := range last.Header.Revision {
		reads = append(reads, clientv3.OpGet("", clientv3.WithPrefix(), clientv3.WithRev(revision+1)))
	}
	revisions := []store{nil}
	for _, response := range commit(t, reliable.Txn(t.Context()).Then(reads...)).Responses {
		revisions = append(revisions, newStore(response.GetResponseRange().Kvs))
	}

	r.always(func(c change) {
		if c.wrote("other") {
			t.Fatal("the unrelated key `other` has changed")
		}
	})

	for _, check := range r.checks {
		check(revisions)
	}
}
