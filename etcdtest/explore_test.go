package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	randv2 "math/rand/v2"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/programs"
)

type test = func(*testing.T, *etcdtest.Cluster)

// onlyOrders leaves no move but the choice of the next message.
var onlyOrders = []etcdtest.Option{etcdtest.MaxFaults(0), etcdtest.MaxDelay(0), etcdtest.Without(faults.SlowResponse)}

var fewerFaults = []etcdtest.Option{etcdtest.Without(faults.SlowResponse, faults.Crash, faults.Partition, faults.Transfer)}

func concurrently(functions ...func()) {
	var all sync.WaitGroup
	for _, f := range functions {
		all.Go(f)
	}
	all.Wait()
}

func get(t *testing.T, client *clientv3.Client, key string) (value string, revision int64) {
	r := retry(func() (*clientv3.GetResponse, error) { return client.Get(t.Context(), key) })
	if r.Count > 0 {
		value = string(r.Kvs[0].Value)
	}
	return value, r.Header.Revision
}

func set(t *testing.T, client *clientv3.Client, key, value string) {
	retry(func() (*clientv3.PutResponse, error) { return client.Put(t.Context(), key, value) })
}

// addTwice adds 1 to a counter in each of two goroutines.
func addTwice(add func(context.Context, *clientv3.Client, string) error, sharesClient bool) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		shared := cluster.Client()
		var added atomic.Int64
		once := func() {
			client := shared
			if !sharesClient {
				client = cluster.Client()
			}
			if add(t.Context(), client, "n") == nil {
				added.Add(1)
			}
		}

		concurrently(once, once)

		if n, _ := get(t, cluster.ReliableClient(), "n"); n < fmt.Sprint(added.Load()) {
			t.Errorf("an update is lost")
		}
	}
}

// lockTwice lets two clients take a mutex twice each. Its Unlock deletes the key by name, even that of a later Lock.
func lockTwice(isWrong bool) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		var holders atomic.Int64
		work := func() {
			client := cluster.Client()
			session := retry(func() (*concurrency.Session, error) { return concurrency.NewSession(client) })
			for range 2 {
				m := concurrency.NewMutex(session, "lock")
				retry(func() (any, error) { return nil, m.Lock(t.Context()) })
				if holders.Add(1) > 1 {
					t.Error("two clients hold the lock")
				}

				time.Sleep(200 * time.Millisecond)
				holders.Add(-1)

				retry(func() (any, error) {
					if isWrong {
						return nil, m.Unlock(t.Context())
					}
					return client.Txn(t.Context()).If(m.IsOwner()).Then(clientv3.OpDelete(m.Key())).Commit()
				})
			}
		}
		concurrently(work, work)
	}
}

// awaitKey waits for a key that another client writes. It leaves out the given part of the right way.
func awaitKey(without string) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		reader, writer := cluster.Client(), cluster.Client()
		concurrently(func() {
			for {
				value, revision := get(t, reader, "ready")
				if value != "" {
					return
				}
				if without == "revision" {
					revision = -1
				}
				if r := <-reader.Watch(t.Context(), "ready", clientv3.WithRev(revision+1)); r.Err() != nil && without == "retry" {
					t.Error(r.Err())
				}
			}
		}, func() { set(t, writer, "ready", "yes") })
	}
}

// touchLocked uses a resource right after it has got a lock, without another request or a pause.
func touchLocked(t *testing.T, cluster *etcdtest.Cluster) {
	work := func() {
		client := cluster.Client()
		lease := retry(func() (*clientv3.LeaseGrantResponse, error) { return client.Grant(t.Context(), 60) })
		r, err := client.Txn(t.Context()).If(clientv3.Compare(clientv3.Version("lock"), "=", 0)).
			Then(clientv3.OpPut("lock", "", clientv3.WithLease(lease.ID))).Commit()
		if err == nil && r.Succeeded {
			cluster.Lock("file").Touch(r.Header.Revision)
		}
	}
	concurrently(work, work)
}

// readInOrder fails in an order of two reads that only the memory of the test can tell from another.
func readInOrder(t *testing.T, cluster *etcdtest.Cluster) {
	var order string
	reader := func(name string) func() {
		client := cluster.Client()
		return func() {
			for _, key := range []string{"a", "b", "c", "d"} {
				get(t, client, key)
				orderMutex.Lock()
				order += name
				orderMutex.Unlock()
			}
		}
	}

	concurrently(reader("1"), reader("2"))
	if order == "21212121" {
		t.Error("the readers have alternated")
	}
}

var orderMutex sync.Mutex

// putTwice is a correct program that calls each between its writes.
func putTwice(each test) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		set(t, client, "k", "1")
		each(t, cluster)
		set(t, client, "k", "2")
	}
}

func readInTransaction(t *testing.T, cluster *etcdtest.Cluster) {
	if _, err := cluster.Client().Txn(t.Context()).Then(clientv3.OpGet("k", clientv3.WithRev(1))).Commit(); err != nil {
		t.Error(err)
	}
}

var schedulesSeen atomic.Int64

const noVerdict = "here is no verdict"

// fewSchedules cuts short the search for further failures, which takes seconds.
var fewSchedules = []string{"-castaway.max-schedules=30"}

var exploredSubjects = map[string]subject{
	"lost-update": {
		test: addTwice(programs.AddBlindly, false), flags: fewSchedules, fails: true, readsStacks: true,
		want: []string{"with 1 deviation", "an update is lost", `1\. c2: get n → no such key \[read at revision 1\] \(counter.go:\d+ ← .*explore_test.go:\d+`, `\* +2\. c3: get n`},
	},
	"lost-update-in-one-client": {
		test: addTwice(programs.AddBlindly, true), flags: fewSchedules, fails: true, want: []string{"with 1 deviation"},
	},
	"compare-and-swap": {
		test: addTwice(programs.Add, false), quickOptions: fewerFaults,
		want: []string{`All [\d,]+ schedules with at most 1 fault and 1 delay of 3s passed`, "Not explored: "},
	},
	"compare-and-swap-in-one-client": {slow: true, test: addTwice(programs.Add, true), want: []string{"All "}},
	"stm": {want: []string{"All "}, options: onlyOrders, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		sell := func(ticket string) func() {
			return func() { _ = programs.SellOnce(t.Context(), cluster.Client(), ticket) }
		}
		cluster.Client().Watch(t.Context(), "", clientv3.WithPrefix())
		concurrently(sell("a"), sell("b"))
	}},
	"limit": {
		test: addTwice(programs.Add, false), flags: []string{"-castaway.max-schedules=20", "-castaway.shard=1/2"},
		want: []string{"20 schedules in shard 1/2 .* complete only up to 1 deviation "},
	},
	"budget": {test: addTwice(programs.Add, false), flags: []string{"-castaway.for=1ns"}, want: []string{"1 schedule "}},
	"retried-unlock": {
		test: lockTwice(true), options: []etcdtest.Option{etcdtest.Without(faults.LeaseOutage)}, fails: true, slow: true,
		flags: []string{"-castaway.max-schedules=1500"}, // it fails shortly before that
		want:  []string{"two clients hold", `\*.*is delayed in the network: del lock/\w+`, `\*.*after its error: del`},
	},
	"guarded-unlock": {
		test: lockTwice(false), options: []etcdtest.Option{etcdtest.Without(faults.LeaseOutage, faults.SlowResponse, faults.Crash, faults.Partition, faults.Transfer), etcdtest.MaxDelay(0), etcdtest.MaxSchedules(2500)},
		slow: true, want: []string{"complete only up to 3 deviations"},
	},
	"expired-lease": {slow: true, test: lockTwice(false), fails: true, want: []string{`\*.*lease c1 expires, as if`}},
	"stale-holder": {
		test: touchLocked, flags: fewSchedules, fails: true, want: []string{"the lock was lost", "is suspended", "expires, during the pause"},
	},
	"watch-gap": {
		test: awaitKey("revision"), flags: fewSchedules, fails: true, readsStacks: true,
		want: []string{"did not end within 25h", `c1: watch ready → created.*\(explore_test.go:\d+`},
	},
	"compacted-watch": {test: awaitKey("retry"), flags: fewSchedules, fails: true, want: []string{"revision (was|has been) compacted", `\*.* compacts`}},
	"resumed-watch":   {test: awaitKey(""), want: []string{"All ", "compaction", "A watch does not require a leader"}},
	"lost-read": {fails: true, want: []string{`c1 is dropped: get k.*\n.*get k → error: deadline exceeded`}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := cluster.Client().Get(ctx, "k"); err != nil {
			t.Error(err)
		}
	}},
	"early-error": {fails: true, want: []string{"before the deadline"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := cluster.Client().Put(ctx, "k", ""); err != nil && ctx.Err() == nil {
			t.Error("an error before the deadline")
		}
	}},
	"late-error": {fails: true, want: []string{"an error after 7s"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		began := time.Now()
		if _, err := cluster.Client().Put(t.Context(), "k", ""); err != nil && time.Since(began) > time.Second {
			t.Error("an error after", time.Since(began).Round(time.Second))
		}
	}},
	"lost-transaction": {fails: true, want: []string{"the request of c1 is dropped"}, test: readInTransaction},
	"compacted-transaction": {
		options: []etcdtest.Option{etcdtest.Without(faults.LostRequest)}, test: readInTransaction,
		fails: true, want: []string{"revision (was|has been) compacted"},
	},
	"reliable-watch": {want: []string{"All ", "compaction"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.ReliableClient()
		set(t, client, "k", "")
		_, _ = cluster.Client().Get(t.Context(), "k", clientv3.WithRev(2))
		if r := <-client.Watch(t.Context(), "k", clientv3.WithRev(2)); len(r.Events) != 1 {
			t.Error(r)
		}
	}},
	"order-of-tokens": {flags: fewSchedules, fails: true, want: []string{"stale, and then"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		a, b := cluster.Client(), cluster.Client()
		var stale error
		concurrently(
			func() { get(t, a, "k"); stale = cluster.Lock("file").TouchFenced(1) },
			func() { get(t, b, "k"); _ = cluster.Lock("file").TouchFenced(2) },
		)
		if put(t, a) != nil && stale != nil {
			t.Error("stale, and then a timeout")
		}
	}},
	"polls-with-deadlines": {options: []etcdtest.Option{etcdtest.MaxFaults(0), etcdtest.MaxSchedules(50)}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for range 12 {
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			defer cancel()
			if _, err := client.Get(ctx, "k"); err != nil {
				t.Error(err)
			}
		}

		ctx, cancel := context.WithTimeout(t.Context(), 250*time.Millisecond)
		defer cancel()
		for ctx.Err() == nil {
			_, _ = client.Get(ctx, "k")
		}
	}},
	"expiry-during-work": {flags: fewSchedules, fails: true, want: []string{"the session has ended"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		session := retry(func() (*concurrency.Session, error) {
			return concurrency.NewSession(cluster.Client(), concurrency.WithTTL(10))
		})
		time.Sleep(15 * time.Second)
		select {
		case <-session.Done():
			return
		default:
		}

		select {
		case <-session.Done():
			t.Error("the session has ended during the work")
		case <-time.After(30 * time.Second):
		}
	}},
	"short-stall": {fails: true, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		began := time.Now()
		get(t, cluster.Client(), "k")
		if time.Since(began) > time.Second && time.Since(began) < 2*time.Second {
			t.Error("the read has taken", time.Since(began))
		}
	}},
	"slow-renewal": {fails: true, want: []string{`\*.*keep-alive`}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		lease, _ := cluster.ReliableClient().Grant(t.Context(), 60)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := cluster.Client().KeepAliveOnce(ctx, lease.ID); err != nil {
			t.Error(err)
		}
	}},
	"events-in-a-batch": {fails: true, want: []string{"the watch of c1 is disconnected"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		events := cluster.Client().Watch(t.Context(), "k")
		writer := cluster.ReliableClient()
		set(t, writer, "k", "1")
		set(t, writer, "k", "2")
		if r := <-events; len(r.Events) > 1 {
			t.Error("a response has several events")
		}
	}},
	"deadline-in-the-same-instant": {want: []string{"All "}, unwanted: "differs", test: func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for range 10 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			time.Sleep(time.Second)
			_, _ = client.Get(ctx, "k")
		}
		set(t, client, "k", "")
	}},
	"extra-shard": {test: putOnce, flags: []string{"-castaway.shard=50/99"}, want: []string{"All [2-9] schedules in shard"}},
	"two-faults": {quickOptions: fewerFaults, options: []etcdtest.Option{etcdtest.MaxFaults(2)}, fails: true, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		if put(t, client) == nil {
			return
		}
		if put(t, client) != nil {
			t.Error("the retry has failed too")
		}
	}},
	"one-fault-and-a-stall": {test: func(t *testing.T, cluster *etcdtest.Cluster) {
		attempt := func(client *clientv3.Client) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := client.Put(ctx, "k", "v")
			return err
		}

		client := cluster.Client()
		if attempt(client) == nil {
			return
		}
		if attempt(client) != nil {
			t.Error("the retry has failed too")
		}
	}},
	"faults-end": {test: putTwice(func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		cluster.Eventually(0, func(context.Context) error { return put(t, client) })
		if value, _ := get(t, client, "k"); value != "v" {
			t.Error("a write has arrived after the end of the faults")
		}
	})},
	"order-in-memory": {
		test: readInOrder, options: append([]etcdtest.Option{etcdtest.WithoutReduction()}, onlyOrders...), fails: true,
	},
	"spin-lock": {options: onlyOrders, want: []string{"All ", "A polling client"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		reader, writer := cluster.Client(), cluster.Client()
		concurrently(func() {
			for value := ""; value == ""; value, _ = get(t, reader, "ready") {
			}
		}, func() {
			set(t, writer, "other", "")
			time.Sleep(250 * time.Millisecond)
			set(t, writer, "ready", "yes")
		})
	}},
	"lease-and-compaction": {options: []etcdtest.Option{etcdtest.MaxFaults(0)}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		kept, _ := concurrency.NewSession(client, concurrency.WithTTL(10))
		ended, _ := concurrency.NewSession(client, concurrency.WithTTL(10))
		forgotten, _ := client.Grant(t.Context(), 10)
		cluster.ExpireLease(ended.Lease())
		<-ended.Done()
		time.Sleep(time.Minute)
		if r, _ := client.Leases(t.Context()); len(r.Leases) != 1 || r.Leases[0].ID != kept.Lease() {
			t.Errorf("the leases are %v, after %v", r.Leases, forgotten.ID)
		}

		set(t, client, "k", "")
		cluster.Compact()
		if _, err := client.Get(t.Context(), "k", clientv3.WithRev(1)); !errors.Is(err, rpctypes.ErrCompacted) {
			t.Error(err)
		}
		if r := <-client.Watch(t.Context(), "other", clientv3.WithProgressNotify()); !r.IsProgressNotify() {
			t.Error(r)
		}
	}},
	"library": {options: []etcdtest.Option{etcdtest.Without(faults.LostRequest), etcdtest.MaxDelay(0)}, want: []string{"The program uses random"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		client, err := clientv3.New(clientv3.Config{
			Endpoints: cluster.Endpoints(), Username: "anna", Password: "secret", RejectOldCluster: true,
			DialTimeout: time.Second, DialOptions: []grpc.DialOption{grpc.WithBlock()}, Logger: zap.NewNop(), //nolint:staticcheck // as many do
		})
		if err != nil || client.Sync(t.Context()) != nil {
			t.Fatal(err)
		}
		set(t, client, "owner", fmt.Sprint(rand.Int()))
		_ = client.Close()
		if put(t, client) == nil {
			t.Error("a closed client works")
		}
	}},
	"global-state": {
		want: []string{"each schedule will use its own process", "All "}, options: []etcdtest.Option{etcdtest.MaxDelay(0)},
		test: putTwice(func(*testing.T, *etcdtest.Cluster) {
			if schedulesSeen.Add(1) > 1 {
				panic("it is registered twice")
			}
		}),
	},
	"counts-schedules": {
		fails: true, want: []string{"the schedules were not counted\n.*own process"},
		test: putTwice(func(*testing.T, *etcdtest.Cluster) { schedulesSeen.Add(1) }),
		after: func(t *testing.T) {
			if schedulesSeen.Load() < 10 {
				t.Error("the schedules were not counted")
			}
		},
	},
	"panics": {fails: true, readsStacks: true, want: []string{"panic: ", "broken connection, but it was executed"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		r, _ := cluster.Client().Put(t.Context(), "k", "v")
		t.Log(r.Header.Revision)
	}},
	"reliable-lease": {want: []string{"a lease from ReliableClient"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		lease, _ := cluster.ReliableClient().Grant(t.Context(), 60)
		_, _ = cluster.Client().Txn(t.Context()).Then(clientv3.OpPut("k", "", clientv3.WithLease(lease.ID))).Commit()
	}},
	"random-values": {
		fails: true, want: []string{noVerdict, `The first difference:\n.*put k \d+.*\n.*put k \d+`},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			set(t, cluster.Client(), "k", fmt.Sprint(randv2.Int())) // must differ
		},
	},
	"fails-once": {fails: true, want: []string{noVerdict, "it fails the first time"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		if put(t, cluster.Client()) != nil && os.Mkdir(os.TempDir()+"/ran", 0o700) == nil {
			t.Error("it fails the first time")
		}
	}},
	"stale-schedule": {
		test: putOnce, flags: []string{"-castaway.schedule=7:1"}, fails: true, want: []string{noVerdict, "Has the code changed"},
	},
	"polls-forever": {fails: true, slow: true, want: []string{noVerdict, "polls or retries forever", "more times until"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		for client := cluster.Client(); ; {
			get(t, client, "k")
		}
	}},
	"mutex-during-request": {
		fails: true, slow: true, readsStacks: true, want: []string{noVerdict, "waits for a mutex at explore_test.go"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			var mu sync.Mutex
			work := func() {
				mu.Lock()
				defer mu.Unlock()
				putOnce(t, cluster)
			}
			concurrently(work, work)
		},
	},
	"waits-itself": {
		test:  putTwice(func(*testing.T, *etcdtest.Cluster) { synctest.Wait() }),
		fails: true, readsStacks: true, want: []string{noVerdict, "synctest.Wait"},
	},
	"unsupported-call": {fails: true, want: []string{noVerdict, "does not serve UserList"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		_, _ = cluster.Client().UserList(t.Context())
	}},
	"chosen-fault": {
		test:  func(_ *testing.T, cluster *etcdtest.Cluster) { cluster.Do("crash leader") },
		fails: true, want: []string{"Do needs Run or New"},
	},
	"two-failures": {fails: true, want: []string{`Failure 1 of 2, in \d+ of the first`, "a broken connection", "Failure 2 of 2", "a timeout"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		if err := put(t, cluster.Client()); errors.Is(err, rpctypes.ErrTimeout) {
			t.Error("a timeout")
		} else if status.Code(err) == codes.Unavailable {
			t.Error("a broken connection")
		}
	}},
	"deadlock": {fails: true, slow: true, readsStacks: true, want: []string{"The program fails", `deadlock: .*\(mu.Lock\(\)\)`}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		concurrently(func() {
			var mu sync.Mutex
			for range 2 {
				mu.Lock()
				if put(t, cluster.Client()) == nil {
					mu.Unlock()
				}
			}
		})
	}},
	"sleeps-under-mutex": {fails: true, slow: true, readsStacks: true, want: []string{noVerdict}, unwanted: "deadlock", test: func(*testing.T, *etcdtest.Cluster) {
		var mu sync.Mutex
		work := func() {
			mu.Lock()
			defer mu.Unlock()
			time.Sleep(time.Second)
		}
		concurrently(work, work)
	}},
	"several-watches": {want: []string{"All ", "resumed watch"}, options: []etcdtest.Option{etcdtest.MaxDelay(0)}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		watches := []clientv3.WatchChan{client.Watch(t.Context(), "k"), client.Watch(t.Context(), "k"), client.Watch(t.Context(), "k", clientv3.WithPrefix())}
		set(t, cluster.ReliableClient(), "k", "")
		for _, w := range watches {
			<-w
		}
	}},
	"unread-stream": {want: []string{"All "}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		stream, _ := pb.NewWatchClient(cluster.Client().ActiveConnection()).Watch(t.Context())
		for _, key := range []string{"a", "b"} {
			create := &pb.WatchCreateRequest{Key: []byte(key)}
			_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
		}
		set(t, cluster.ReliableClient(), "a", "")
		for range 2 {
			_, _ = stream.Recv()
		}
	}},
	"reads-the-clock": {want: []string{"All "}, unwanted: "warning", test: func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		before := time.Now().UnixMicro()
		if r, _ := client.Status(t.Context(), cluster.Endpoint()); r.Header.Revision != 1 || time.Now().UnixMicro() == before {
			t.Errorf("%v after no time", r)
		}
	}},
	"simultaneous-timers": {fails: true, options: onlyOrders, want: []string{"an update is lost"}, test: addTwice(func(ctx context.Context, client *clientv3.Client, key string) error {
		for i := range 3 {
			_, _ = client.Get(ctx, fmt.Sprint(i))
		}
		time.Sleep(time.Second)
		return programs.AddBlindly(ctx, client, key)
	}, false)},
	"no-lost-request": {options: []etcdtest.Option{etcdtest.Without(faults.LostRequest)}, want: []string{"late arrival"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		putOnce(t, cluster)
		time.Sleep(time.Minute)
		if value, _ := get(t, cluster.ReliableClient(), "k"); value == "" {
			t.Error("the request is lost")
		}
	}},
	"beyond-the-bounds": {want: []string{"A request has a deadline"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		_, _ = cluster.Client().Get(ctx, "k")
	}},
	"one-schedule": {test: putOnce, options: onlyOrders, fails: true, want: []string{"nothing was explored"}},
	"no-requests":  {test: func(*testing.T, *etcdtest.Cluster) {}, fails: true, want: []string{"nothing was explored"}},
	"skips": {
		test: putTwice(func(t *testing.T, _ *etcdtest.Cluster) { t.Skip() }), fails: true, want: []string{noVerdict, "skipped"},
	},
}

// TestVerdicts runs these too.
func init() {
	for name, s := range exploredSubjects {
		s.explores = true
		subjects["explore-"+name] = s
	}
}

// The command in a report repeats the same steps, and its page has each of them.
func TestReplay(t *testing.T) {
	run := func(flags ...string) (steps, rest string) {
		child := subjectCommand("explore-stale-holder", append(flags, "-test.v")...)
		child.Env = append(child.Env, "TMPDIR="+t.TempDir())
		out, _ := child.CombinedOutput()
		_, steps, _ = strings.Cut(string(out), "What happened")
		steps, rest, _ = strings.Cut(steps, "HTML report: ")
		return steps, rest
	}

	steps, rest := run(fewSchedules...)
	page, err := os.ReadFile(strings.Fields(rest + " none")[0])
	if n := strings.Count(steps, "\n") - 1; err != nil || strings.Count(string(page), `<li id="step-`) != n {
		t.Fatalf("the page does not have these %d steps (%v):%s", n, err, steps)
	}

	for range *repeats {
		if again, _ := run(regexp.MustCompile(`-castaway.schedule=\S+`).FindString(rest)); again != steps {
			t.Fatalf("the steps were%s\nand are now%s", steps, again)
		}
	}
}
