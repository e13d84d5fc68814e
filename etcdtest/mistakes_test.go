package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// trial is one run of a program that is wrong or right.
type trial struct {
	*testing.T
	*etcdtest.Cluster
	wrong bool
}

// mistakes has a program for each fault that it takes to find its mistake.
var mistakes = []struct {
	name string
	kind faults.Kind
	run  func(trial) error
}{
	{"first write", faults.LostResponse, func(x trial) error { return x.claim(x.Client(), "initialize") }},
	{"write after an hour", faults.LostResponse, func(x trial) error {
		client := x.Client()
		retry(func() (*clientv3.GetResponse, error) { return client.Get(x.Context(), "config") })
		time.Sleep(time.Hour)
		return x.claim(client, "job")
	}},
	{"first login", faults.LostRequest, trial.logIn},
	{"start in an outage", faults.StartupOutage, trial.logIn},
	{"old write overwrites a new one", faults.LateWrite, trial.publishVersions},
	{"watch without a revision", faults.WatchGap, trial.getThenWatch},
	{"silent member", faults.SilentMember, func(x trial) error { return x.follow(!x.wrong, true) }},
	{"dead connection", faults.DeadConnection, func(x trial) error { return x.follow(!x.wrong, true) }},
	{"member without a leader", faults.IsolatedMember, func(x trial) error { return x.follow(true, !x.wrong) }},
	{"member without a leader, after probes", faults.IsolatedMember, func(x trial) error {
		for _, endpoint := range x.Endpoints() {
			config := x.Config()
			config.Endpoints = []string{endpoint}
			probe := retry(func() (*clientv3.Client, error) { return clientv3.New(config) })
			retry(func() (*clientv3.GetResponse, error) { return probe.Get(x.Context(), "health") })
			_ = probe.Close()
		}
		return x.follow(true, !x.wrong)
	}},
}

func retry[R any](attempt func() (R, error)) R {
	for {
		if r, err := attempt(); err == nil {
			return r
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// claim creates a key. The wrong version does not recognize its own write.
func (x trial) claim(client *clientv3.Client, key string) error {
	r := retry(func() (*clientv3.TxnResponse, error) {
		return client.Txn(x.Context()).If(clientv3.Compare(clientv3.Version(key), "=", 0)).
			Then(clientv3.OpPut(key, "me")).Else(clientv3.OpGet(key)).Commit()
	})
	if r.Succeeded || (!x.wrong && string(r.Responses[0].GetResponseRange().Kvs[0].Value) == "me") {
		return nil
	}
	return errors.New("the key is taken")
}

// logIn connects with a password. The wrong version tries only once.
func (x trial) logIn() error {
	x.AddUser("anna", "secret")
	config := x.Config()
	config.Username = "anna"
	config.Password = "secret"
	config.DialTimeout = 2 * time.Second
	for {
		client, err := clientv3.New(config)
		if err == nil {
			return client.Close()
		}
		if x.wrong {
			return err
		}
	}
}

// publishVersions writes increasing numbers, with a deadline. The wrong version writes without a compare.
func (x trial) publishVersions() error {
	client, reader := x.Client(), x.ReliableClient()
	retry(func() (*clientv3.PutResponse, error) { return reader.Put(x.Context(), "version", "10") })
	for n := 11; n < 50; n++ {
		version := strconv.Itoa(n)
		retry(func() (*clientv3.TxnResponse, error) {
			ctx, cancel := context.WithTimeout(x.Context(), 300*time.Millisecond)
			defer cancel()
			txn := client.Txn(ctx)
			if !x.wrong {
				txn.If(clientv3.Compare(clientv3.Value("version"), "<", version))
			}
			return txn.Then(clientv3.OpPut("version", version)).Commit()
		})

		time.Sleep(500 * time.Millisecond)
		if r, err := reader.Get(x.Context(), "version"); err != nil || string(r.Kvs[0].Value) != version {
			return fmt.Errorf("after version %s: %v, %w", version, r, err)
		}
	}
	return nil
}

// getThenWatch waits for a key that is written half a second after it has looked. The wrong version watches from now.
func (x trial) getThenWatch() error {
	client, writer := x.Client(), x.ReliableClient()
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(x.Context()), 5*time.Minute)
	defer cancel()

	var writing sync.WaitGroup
	defer writing.Wait()
	write := func() {
		time.Sleep(500 * time.Millisecond)
		retry(func() (*clientv3.PutResponse, error) { return writer.Put(x.Context(), "ready", "yes") })
	}

	for isFirst := true; ctx.Err() == nil; isFirst = false {
		r := retry(func() (*clientv3.GetResponse, error) { return client.Get(x.Context(), "ready") })
		if r.Count > 0 {
			return nil
		}
		if isFirst {
			writing.Go(write)
		}

		from := r.Header.Revision + 1
		if x.wrong {
			from = 0
		}
		for response := range client.Watch(ctx, "ready", clientv3.WithRev(from)) {
			if len(response.Events) > 0 {
				return nil
			}
		}
	}
	return errors.New("the write was missed")
}

// follow watches a key during the faults, and must see a write after them.
func (x trial) follow(keepAlive, requireLeader bool) error {
	config := x.Config()
	if !keepAlive {
		config.DialKeepAliveTime = 0
	}
	return x.followWith(config, requireLeader)
}

func (x trial) followWith(config clientv3.Config, requireLeader bool) error {
	client := retry(func() (*clientv3.Client, error) { return clientv3.New(config) })
	ctx, cancel := context.WithCancel(x.Context())
	if requireLeader {
		ctx = clientv3.WithRequireLeader(ctx)
	}

	seen := make(chan struct{}, 1000)
	go func() {
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			for r := range client.Watch(ctx, "k") {
				if len(r.Events) > 0 {
					seen <- struct{}{}
				}
			}
		}
	}()
	defer time.Sleep(time.Second) // for that goroutine
	defer cancel()

	x.WaitForFaults()
	writer := x.ReliableClient()
	for range 60 {
		retry(func() (*clientv3.PutResponse, error) { return writer.Put(x.Context(), "k", "v") })
		time.Sleep(time.Second)
		if len(seen) > 0 {
			return nil
		}
	}
	return errors.New("the watch is silent")
}

// With the default 100 seeds, each mistake is found by its own kind of fault.
func TestMistakesAreFound(t *testing.T) {
	for _, m := range mistakes {
		t.Run(m.name, func(t *testing.T) {
			var err error
			for seed := uint64(0); err == nil; seed++ {
				if seed == 100 {
					t.Fatal("it is not found")
				}
				synctest.Test(t, func(t *testing.T) {
					err = m.run(trial{t, etcdtest.New(t, etcdtest.RandomFaults(seed), only(m.kind)), true})
				})
			}
		})
	}
}

// The right versions survive all kinds.
func TestRightVersionsPass(t *testing.T) {
	for _, m := range mistakes {
		if slices.Contains([]faults.Kind{faults.LostRequest, faults.SilentMember, faults.DeadConnection}, m.kind) {
			continue // the right version is that of another mistake
		}
		t.Run(m.name, func(t *testing.T) {
			if m.name == "write after an hour" {
				depth.SkipIfShort(t, "each aimed run simulates an hour")
			}
			etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
				if err := m.run(trial{t, cluster, false}); err != nil {
					t.Error(err)
				}
			}, etcdtest.Seeds(depth.Count(4, 10)))
		})
	}
}

// A client is not blamed for the loss of its only endpoint, even if another client has all, or it comes later.
func TestSingleEndpoint(t *testing.T) {
	for _, start := range []time.Duration{0, 50 * time.Second} {
		for seed := range depth.Seeds(10, 120) {
			synctest.Test(t, func(t *testing.T) {
				x := trial{T: t, Cluster: etcdtest.New(t, etcdtest.RandomFaults(seed), only(faults.IsolatedMember))}
				x.Client().Watch(t.Context(), "other")
				time.Sleep(start)

				config := x.Config()
				config.Endpoints = config.Endpoints[seed%3:][:1]
				if err := x.followWith(config, false); err != nil {
					t.Errorf("seed %d: %v", seed, err)
				}
			})
		}
	}
}

// A keep-alive ends a dead connection even if no call lasts as long as its timeout.
func TestKeepAliveBetweenShortCalls(t *testing.T) {
	for _, interval := range []time.Duration{0, 10 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			cluster := etcdtest.New(t)
			config := cluster.Config()
			config.DialKeepAliveTime, config.DialKeepAliveTimeout = interval, 0
			client := retry(func() (*clientv3.Client, error) { return clientv3.New(config) })
			time.AfterFunc(5*time.Second, func() { cluster.Do("blackhole c1") })

			var err error
			for range 10 {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				_, err = client.Get(ctx, "k")
				cancel()
				time.Sleep(12 * time.Second)
			}
			if hasRecovered := err == nil; hasRecovered != (interval > 0) {
				t.Errorf("with DialKeepAliveTime %v, the last error is %v", interval, err)
			}
		})
	}
}

// A retry loop with as many calls as there are members does not send one of them to a faulty member forever.
func TestRetryLoopLeavesFaultyMember(t *testing.T) {
	for _, member := range []string{"S1", "S2", "S3"} {
		synctest.Test(t, func(t *testing.T) {
			cluster := etcdtest.New(t, etcdtest.Members(3))
			client := cluster.Client()
			cluster.Do("isolate " + member)
			time.Sleep(10 * time.Second)

			ctx := clientv3.WithRequireLeader(t.Context())
			err := errors.New("no attempt")
			for attempt := 0; attempt < 20 && err != nil; attempt++ {
				_, _ = client.Get(t.Context(), "a", clientv3.WithSerializable())
				_, _ = client.Get(t.Context(), "b", clientv3.WithSerializable())
				_, err = client.Put(ctx, "c", "")
			}
			if err != nil {
				t.Errorf("without %s: %v", member, err)
			}
		})
	}
}

// Each write of the reliable client takes effect exactly once, and its watch keeps working, whatever hits the others.
func TestReliableClient(t *testing.T) {
	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		cluster.Do("when op-invoked of put drop response")
		go putForAMinute(t, cluster, func() {})

		client := cluster.ReliableClient()
		changes := client.Watch(t.Context(), "count", clientv3.WithRev(1))
		for n := range int64(300) {
			_, err := client.Put(t.Context(), "count", "")
			if r := <-changes; err != nil || len(r.Events) != 1 || r.Events[0].Kv.Version != n+1 {
				t.Fatalf("put %d: %v, %+v", n+1, err, r)
			}
			if _, err := client.MemberList(t.Context()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(170 * time.Millisecond)
		}
	}, etcdtest.Seeds(depth.Count(2, 10)))
}

// A watch of the reliable client gets every event once, whatever has been compacted before it starts or resumes.
func TestReliableWatchSurvivesCompaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.Members(3))
		client := cluster.ReliableClient()
		watches := []clientv3.WatchChan{client.Watch(t.Context(), "k")}
		for _, key := range []string{"k", "other", "k", "other", "other"} {
			retry(func() (*clientv3.PutResponse, error) { return client.Put(t.Context(), key, "") })
			cluster.Compact()
		}

		cluster.Do("crash leader")
		watches = append(watches, client.Watch(t.Context(), "k", clientv3.WithRev(1)))
		retry(func() (*clientv3.PutResponse, error) { return client.Put(t.Context(), "k", "") })
		for _, w := range watches {
			var revisions []int64
			for r := range w {
				for _, e := range r.Events {
					revisions = append(revisions, e.Kv.ModRevision)
				}
				if len(revisions) >= 3 {
					break
				}
			}
			if !slices.Equal(revisions, []int64{2, 4, 7}) {
				t.Errorf("the events have the revisions %v", revisions)
			}
		}
	})
}
