package etcdtest_test

import (
	"context"
	"flag"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

var repeats = flag.Int("repeats", 2, "how often the tests of determinism run each seed")

// checkDeterministic runs a program repeatedly for each seed. All runs, and a replay of their scenario, must have the
// same hash.
func checkDeterministic(t *testing.T, program func(*testing.T, *etcdtest.Cluster)) {
	gotest.RunSubtests(t, gotest.NewSuite[*seedtest.Outcome](t, depth.Count(2, 10)), func(t *testing.T, seed uint64) {
		hashes := make([]uint64, *repeats)
		for i := range hashes {
			synctest.Test(t, func(t *testing.T) {
				cluster := etcdtest.New(t, etcdtest.Members(3), etcdtest.RandomFaults(seed))
				program(t, cluster)
				cluster.Check()
				hashes[i] = cluster.Hash()
				text, err := cluster.Scenario()
				if err != nil {
					t.Fatal(err)
				}
				if again := replay(t, text); again != hashes[i] {
					t.Errorf("the run has the hash %x, and its scenario %x", hashes[i], again)
				}
			})
		}

		if distinct := slices.Compact(slices.Sorted(slices.Values(hashes))); len(distinct) > 1 {
			t.Errorf("the runs have the hashes %x", distinct)
		}
	})
}

// replay runs a scenario to its end and returns the hash.
func replay(t *testing.T, text string) uint64 {
	s, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	w, err := raftsim.New(s.Config())
	if err != nil {
		t.Fatal(err)
	}
	w.RunUntil(s.Length())
	return w.Hash()
}

// increment adds 1 to a counter. It returns false if the outcome is unknown.
func increment(t *testing.T, client *clientv3.Client, key string) bool {
	for {
		r, err := client.Get(t.Context(), key)
		if err != nil {
			continue
		}

		n := 0
		revision := int64(0)
		if len(r.Kvs) > 0 {
			n, _ = strconv.Atoi(string(r.Kvs[0].Value))
			revision = r.Kvs[0].ModRevision
		}

		txn, err := client.Txn(t.Context()).If(clientv3.Compare(clientv3.ModRevision(key), "=", revision)).
			Then(clientv3.OpPut(key, strconv.Itoa(n+1))).Commit()
		if err != nil || txn.Succeeded {
			return err == nil
		}
	}
}

func TestCounter(t *testing.T) {
	checkDeterministic(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		var workers sync.WaitGroup
		var mu sync.Mutex
		counted := map[bool]int{}
		for range 3 {
			time.Sleep(time.Millisecond) // the earlier clients are already calling
			client := cluster.Client()
			workers.Go(func() {
				for range 100 {
					known := increment(t, client, "n")
					mu.Lock()
					counted[known]++
					mu.Unlock()
					time.Sleep(50 * time.Millisecond)
				}
			})
		}

		workers.Wait()
		r, err := cluster.Client().Get(t.Context(), "n")
		if err != nil {
			t.Fatal(err)
		}
		if n, _ := strconv.Atoi(string(r.Kvs[0].Value)); n < counted[true] || n > 300 {
			t.Errorf("%d increments are known to count and %d may, but the counter is %d", counted[true], counted[false], n)
		}
	})
}

// gRPC sends a timeout in whole microseconds, and a call takes a nanosecond to start. So here the deadlines of the
// client and of the member fall into the same instant. A retry would take another nanosecond.
func TestSimultaneousDeadlines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.Members(3))
		client := cluster.Client()
		if _, err := client.Get(t.Context(), "k"); err != nil {
			t.Fatal(err)
		}

		cluster.Do("isolate S1")
		cluster.Do("isolate S2")

		const timeout = 200*time.Millisecond + time.Nanosecond
		for i := range 500 {
			start := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			_, err := client.Get(ctx, "k")
			cancel()
			if took := time.Since(start); err == nil || took != timeout {
				t.Fatalf("get %d returns %v after %v of virtual time, want an error after %v", i, err, took, timeout)
			}
		}
	})
}
