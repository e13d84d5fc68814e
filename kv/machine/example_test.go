package machine_test

import (
	"fmt"
	"strconv"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// mustApply applies a request that can't fail here.
func mustApply(m *machine.Machine, now time.Duration, r kv.Request) kv.Response {
	response, err := m.Apply(now, r)
	if err != nil {
		panic(err)
	}
	return response
}

// get reads one key; a missing one is all zero.
func get(m *machine.Machine, key string) (pair kv.KeyValue) {
	found := mustApply(m, 0, kv.RangeRequest{Key: key}).(kv.RangeResponse)
	if len(found.KVs) > 0 {
		pair = found.KVs[0]
	}
	return pair
}

// Two clients increment a counter. Each one reads the counter and writes the next number in a transaction that fails if
// the counter has changed. Since the machine never retries on its own, a client whose transaction fails has to read
// again.
func Example_counter() {
	m := machine.New(machine.DefaultConfig(1))
	swap := func(read kv.KeyValue) bool {
		n, _ := strconv.Atoi(read.Value)
		return mustApply(m, 0, kv.TxnRequest{
			Compare: []kv.Compare{{Key: "counter", Target: kv.TargetMod, Number: int64(read.ModRevision)}},
			Success: []kv.Request{kv.PutRequest{Key: "counter", Value: strconv.Itoa(n + 1)}},
		}).(kv.TxnResponse).Succeeded
	}

	ann, bob := get(m, "counter"), get(m, "counter")
	fmt.Println("ann:", swap(ann))
	fmt.Println("bob:", swap(bob))
	fmt.Println("bob again:", swap(get(m, "counter")))
	fmt.Println(get(m, "counter"))
	// Output:
	// ann: true
	// bob: false
	// bob again: true
	// counter=2
}

// A lock is a key with a lease. The client that creates the key holds the lock and keeps the lease alive, so the lock
// is released if that client crashes. However, a client that was merely slow won't know that it has lost the lock. To
// guard against this, every write to the protected resource compares the key's create revision, which serves as a
// fencing token.
func Example_lock() {
	m := machine.New(machine.DefaultConfig(1))
	m.Promote(0, 0)
	acquire := func(now time.Duration, name string, id kv.LeaseID) (token kv.Revision, ok bool) {
		mustApply(m, now, kv.LeaseGrantRequest{ID: id, TTL: 10})
		r := mustApply(m, now, kv.TxnRequest{
			Compare: []kv.Compare{{Key: "lock", Target: kv.TargetCreate, Number: 0}},
			Success: []kv.Request{kv.PutRequest{Key: "lock", Value: name, Lease: id}},
		}).(kv.TxnResponse)
		return r.Revision, r.Succeeded
	}
	write := func(token kv.Revision, value string) bool {
		return mustApply(m, 0, kv.TxnRequest{
			Compare: []kv.Compare{{Key: "lock", Target: kv.TargetCreate, Number: int64(token)}},
			Success: []kv.Request{kv.PutRequest{Key: "precious", Value: value}},
		}).(kv.TxnResponse).Succeeded
	}

	ann, ok := acquire(0, "ann", 1)
	fmt.Println("ann has it:", ok)
	_, ok = acquire(0, "bob", 2)
	fmt.Println("bob has it:", ok)

	// Ann is paused, and her lease expires. The leader proposes the requests that are due.
	later := 10 * time.Second
	for r := range m.DueProposals(later) {
		fmt.Println("due:", r)
		mustApply(m, later, r)
	}
	bob, ok := acquire(later, "bob", 3)
	fmt.Println("bob has it:", ok)
	fmt.Println("bob writes:", write(bob, "bob"))
	fmt.Println("ann, back again, writes:", write(ann, "ann"))
	fmt.Println(get(m, "precious"))
	// Output:
	// ann has it: true
	// bob has it: false
	// due: lease revoke 1
	// due: lease revoke 2
	// bob has it: true
	// bob writes: true
	// ann, back again, writes: false
	// precious=bob
}

// In an election, each candidate creates a key with a lease under a common prefix. The candidate with the oldest key is
// the leader, and each of the others waits until all keys older than its own are deleted.
func Example_election() {
	m := machine.New(machine.DefaultConfig(1))
	leader := func() string {
		r := mustApply(m, 0, kv.RangeRequest{
			Span: kv.Prefix("election/"), Target: kv.SortByCreate, Order: kv.SortAscend, Limit: 1,
		}).(kv.RangeResponse)
		return r.KVs[0].Value
	}
	for i, name := range []string{"ann", "bob", "cid"} {
		id := kv.LeaseID(i + 1)
		mustApply(m, 0, kv.LeaseGrantRequest{ID: id, TTL: 10})
		mustApply(m, 0, kv.PutRequest{Key: "election/" + id.String(), Value: name, Lease: id})
	}
	fmt.Println("leader:", leader())

	// Bob gives up, then ann resigns; cid watches the keys before his own.
	s := m.Watches().Open()
	s.Create(watch.CreateRequest{Key: "election/1", End: "election/3", NoPut: true})
	mustApply(m, 0, kv.LeaseRevokeRequest{ID: 2})
	fmt.Println("leader:", leader())
	mustApply(m, 0, kv.LeaseRevokeRequest{ID: 1})
	fmt.Println("leader:", leader())
	for r, ok := s.Next(); ok; r, ok = s.Next() {
		fmt.Println("cid receives:", r)
	}
	// Output:
	// leader: ann
	// leader: ann
	// leader: cid
	// cid receives: 0 @4 created
	// cid receives: 0 @5 5 delete election/2
	// cid receives: 0 @6 6 delete election/1
}

// After reconnecting, a client resumes its watch from the revision after the last one it received. If that revision has
// been compacted, the watch is canceled, so the client reads all keys and watches from the next revision.
func Example_watch() {
	m := machine.New(machine.DefaultConfig(1))
	var received kv.Revision
	resume := func() {
		s := m.Watches().Open()
		defer s.Close()
		s.Create(watch.CreateRequest{Span: kv.Prefix("config/"), Start: received + 1})
		for r, ok := s.Next(); ok; r, ok = s.Next() {
			switch {
			case r.CompactRevision != 0:
				all := mustApply(m, 0, kv.RangeRequest{Span: kv.Prefix("config/")}).(kv.RangeResponse)
				fmt.Println("compacted; now it is", all.KVs)
				received = all.Revision
			case len(r.Events) > 0:
				fmt.Println(r)
				received = r.Events[len(r.Events)-1].KV.ModRevision
			}
		}
	}

	mustApply(m, 0, kv.PutRequest{Key: "config/a", Value: "1"})
	mustApply(m, 0, kv.PutRequest{Key: "config/b", Value: "1"})
	resume()
	mustApply(m, 0, kv.PutRequest{Key: "config/a", Value: "2"})
	mustApply(m, 0, kv.PutRequest{Key: "else", Value: "1"})
	mustApply(m, 0, kv.DeleteRangeRequest{Key: "config/b"})
	resume()
	mustApply(m, 0, kv.PutRequest{Key: "config/a", Value: "3"})
	mustApply(m, 0, kv.PutRequest{Key: "config/a", Value: "4"})
	mustApply(m, 0, kv.CompactRequest{Revision: 8})
	resume()
	resume()
	// Output:
	// 0 @3 2 put config/a=1, 3 put config/b=1
	// 0 @6 4 put config/a=2, 6 delete config/b
	// compacted; now it is [config/a=4]
}
