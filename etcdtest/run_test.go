package etcdtest_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log"
	"math/rand"
	randv2 "math/rand/v2"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// Global state of imaginary libraries.
var (
	atExit      = new(sync.WaitGroup)
	initChannel = make(chan struct{})
	seedsSeen   atomic.Int64
)

func put(t *testing.T, client *clientv3.Client) error {
	_, err := client.Put(t.Context(), "k", "v")
	return err
}

// onlyCrashes leaves no fault that could hit the first request.
var onlyCrashes = []etcdtest.Option{only(faults.Crash)}

// putOnce ends before the first outage.
func putOnce(t *testing.T, cluster *etcdtest.Cluster) { _ = put(t, cluster.Client()) }

// putWithoutFaults asks for no random faults, and sends one put.
func putWithoutFaults(t *testing.T, cluster *etcdtest.Cluster) {
	cluster.EndFaults()
	putOnce(t, cluster)
}

// putAfter returns a test that executes a command, and sends one put.
func putAfter(command string) func(*testing.T, *etcdtest.Cluster) {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		cluster.Do(command)
		putOnce(t, cluster)
	}
}

// severalFaults keeps the first put from failing in seed 0, so that there are faults to shrink.
var severalFaults = []etcdtest.Option{only(faults.SlowResponse, faults.Pause)}

// putForAMinute calls onError after each put that fails.
func putForAMinute(t *testing.T, cluster *etcdtest.Cluster, onError func()) {
	for client, end := cluster.Client(), time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(time.Second) {
		if put(t, client) != nil {
			onError()
		}
	}
}

// readAfterEachEvent reads without a pause once its watch has ended.
func readAfterEachEvent(t *testing.T, cluster *etcdtest.Cluster) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	client := cluster.Client()
	for changes := client.Watch(ctx, "k"); ctx.Err() == nil; {
		<-changes
		_, _ = client.Get(ctx, "k")
	}
}

// putUnderMutex is correct, but holds a mutex during a request.
func putUnderMutex(t *testing.T, cluster *etcdtest.Cluster) {
	cluster.EndFaults()
	client := cluster.Client()
	var mu sync.Mutex
	var all sync.WaitGroup
	for range 2 {
		all.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			_ = put(t, client)
		})
	}
	all.Wait()
}

var subjects = map[string]subject{
	"leaks": {want: []string{"3 random runs passed"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		atExit.Add(1)
		cluster.EndFaults()
		client, _ := clientv3.New(clientv3.Config{Endpoints: cluster.Endpoints()})
		go func() {
			for range client.Watch(context.Background(), "k") {
			}
			panic("the watch has ended")
		}()
		_ = put(t, client)
	}},
	"spins-afterwards": {
		options: []etcdtest.Option{etcdtest.Seeds(1)}, want: []string{"1 random run passed"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			ctx := t.Context()
			go func() {
				for {
					<-ctx.Done()
				}
			}()
			putWithoutFaults(t, cluster)
		},
	},
	"counts-seeds": {
		fails: true, want: []string{"3 random runs passed", "no seed has run", "Run has passed.*across runs"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			seedsSeen.Add(1)
			putWithoutFaults(t, cluster)
		},
		after: func(t *testing.T) {
			if seedsSeen.Load() == 0 {
				t.Error("no seed has run")
			}
		},
	},
	"fails-afterwards": {
		fails: true, want: []string{"some seed has run\n.*own process"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			seedsSeen.Add(1)
			putWithoutFaults(t, cluster)
		},
		after: func(t *testing.T) {
			if seedsSeen.Load() > 0 {
				t.Error("some seed has run")
			}
		},
	},
	"mutex": {readsStacks: true, test: putUnderMutex, want: []string{
		`waits for a mutex at run_test.go:\d+ in putUnderMutex \(mu.Lock\(\)\)`, "PASS: .*seed=2/real-time", "3 random runs passed",
	}},
	"mutex-with-less-time": { // the timeout of go test leaves less than a quarter of -castaway.realtime
		test: putUnderMutex, flags: []string{"-castaway.realtime=24h"}, want: []string{"3 random runs passed"},
	},
	"fails-in-real-time": {
		fails: true, want: []string{"seed 0:\n.*is wrong", "without any random fault", "In real time"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putUnderMutex(t, cluster)
			t.Error("the result is wrong")
		},
	},
	"outside-channel": {
		readsStacks: true,
		slow:        true, options: []etcdtest.Option{etcdtest.Seeds(1)},
		want: []string{"channel that was made outside the test at run_test.go", "1 random run passed"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			go func() { <-initChannel }()
			putWithoutFaults(t, cluster)
		},
	},
	"is-denied": {
		options: []etcdtest.Option{etcdtest.Seeds(1)}, want: []string{"denied because of their token or permissions: 2\n"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			cluster.EndFaults()
			cluster.AddUser("anna", "secret", "a/")
			anna := cluster.ClientAs("anna", "secret")
			_, _ = anna.Put(t.Context(), "a/1", "allowed")
			_, _ = anna.Get(t.Context(), "a/1", clientv3.WithRev(1000)) // another error
			_ = put(t, anna)
			_ = put(t, cluster.Client())
		},
	},
	"has-wrong-password": {
		fails: true, want: []string{"c1 via S.: login → error: authentication failed", "without any random fault"},
		test: func(_ *testing.T, cluster *etcdtest.Cluster) {
			cluster.AddUser("anna", "secret", "a/")
			cluster.ClientAs("anna", "wrong")
		},
	},
	"logs-in-without-members": {
		fails: true, want: []string{`run_test.go:\d+: etcdtest: could not log in as "anna": .*deadline exceeded`},
		test: func(_ *testing.T, cluster *etcdtest.Cluster) {
			cluster.AddUser("anna", "secret", "a/")
			cluster.Do("crash S1 S2 S3")
			cluster.ClientAs("anna", "secret")
		},
	},
	"panics": {
		options:     severalFaults,
		readsStacks: true,
		fails:       true, want: []string{`panic: oh no\n +at run_test.go:\d+`, "these are enough", "c1 via S.: put k v → error", "To replay"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			var all sync.WaitGroup
			all.Go(func() { putForAMinute(t, cluster, func() { panic("oh no") }) })
			all.Wait()
		},
	},
	"exits": {
		options: severalFaults,
		fails:   true, want: []string{"giving up", `exited during the test \(exit status 1\)`, "these are enough"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putForAMinute(t, cluster, func() { log.Fatal("giving up") })
		},
	},
	"hangs": {
		readsStacks: true,
		fails:       true, options: []etcdtest.Option{etcdtest.Timeout(time.Minute)},
		want: []string{`1m0s of virtual time.*\n +run_test.go:\d+ .*\(<-client.Watch`, "without any random fault"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			cluster.EndFaults()
			client := cluster.Client()
			<-client.Watch(t.Context(), "never")
		},
	},
	"spins": {
		readsStacks: true,
		fails:       true, slow: true, options: []etcdtest.Option{etcdtest.Seeds(1)},
		want: []string{`without waiting at run_test.go:\d+`},
		test: func(*testing.T, *etcdtest.Cluster) {
			for seedsSeen.Load() == 0 {
			}
		},
	},
	"deadlocks": {
		readsStacks: true,
		fails:       true, slow: true, options: []etcdtest.Option{etcdtest.Seeds(1)},
		want: []string{`nothing releases the mutex at run_test.go:\d+ .*\(mu.Lock\(\)\)`},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			cluster.EndFaults()
			var mu sync.Mutex
			for range 2 {
				mu.Lock()
				_ = put(t, cluster.Client())
			}
		},
	},
	"sleeps-under-mutex": {want: []string{"real time", "3 random runs passed"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		var mu sync.Mutex
		mu.Lock()
		time.AfterFunc(time.Millisecond, mu.Unlock)
		mu.Lock()
		cluster.EndFaults()
		_ = put(t, cluster.Client())
	}},
	"stalls-after-violation": {
		fails: true, slow: true, want: []string{"seed 0:\n.*touched with token 1"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			cluster.Lock("ledger").Touch(2)
			if time.Now().Year() == 2036 { // only in virtual time
				cluster.Lock("ledger").Touch(1)
			}
			putUnderMutex(t, cluster)
		},
	},
	"no-real-time": {
		fails: true, flags: []string{"-castaway.realtime=1ms"}, want: []string{"no verdict: with seed 1, there was not enough real time"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			if strings.HasSuffix(t.Name(), "seed=1") {
				putUnderMutex(t, cluster)
			}
			_ = put(t, cluster.Client())
		},
	},
	// It is no hang, because the program has not had a minute.
	"cut-off": {
		slow: true, fails: true, flags: []string{"-castaway.realtime=1500ms"}, want: []string{"no verdict: with seed 1, there was not enough real time"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			if strings.Contains(t.Name(), "seed=1") {
				putUnderMutex(t, cluster)
				time.Sleep(time.Hour)
			}
			putWithoutFaults(t, cluster)
		},
	},
	"ends-before-faults": {
		fails: true, test: putOnce, options: onlyCrashes, want: []string{"nothing was tested: .*no fault affected"},
	},
	"ends-before-faults-in-process": {
		test: putOnce, flags: []string{"-castaway.isolate=false"}, fails: true, want: []string{"no fault affected"},
		options: onlyCrashes,
	},
	"ends-faults-early": {
		fails: true, options: onlyCrashes, want: []string{"no fault affected"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putOnce(t, cluster)
			cluster.EndFaults()
			time.Sleep(10 * time.Second)
		},
	},
	"one-seed-has-faults": {
		options: onlyCrashes, want: []string{"1 random run passed", "Not tested: 2 runs"}, unwanted: "warning",
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putOnce(t, cluster)
			time.Sleep(4 * time.Second) // no fault is spent on an idle cluster
			if strings.HasSuffix(t.Name(), "seed=1") {
				putOnce(t, cluster)
				time.Sleep(time.Second)
			}
		},
	},
	"faults-off-by-flag": {
		test: putOnce, flags: []string{"-castaway.seed=1", "-castaway.faults=0"}, want: []string{"1 random run passed"},
	},
	"unknown-fault-number": {
		fails: true, flags: []string{"-castaway.seed=1", "-castaway.faults=21,99"}, want: []string{"no fault number 99"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) { putForAMinute(t, cluster, func() {}) },
	},
	"new-with-chosen-fault-that-never-happens": {
		fails: true, want: []string{"drop response` never happened"}, test: putWithoutFaults,
		after: func(t *testing.T) { putAfter("when op-arrived of txn drop response")(t, etcdtest.New(t)) },
	},
	"faults-off-by-option": {
		test: putOnce, options: []etcdtest.Option{etcdtest.Without(faults.Kinds()...)}, want: []string{"3 random runs passed"},
	},
	"chosen-fault": {test: putAfter("disk S1 slow 2"), want: []string{"3 random runs passed"}},
	"chosen-fault-waits-for-a-sync-in-vain": {
		fails: true, want: []string{"disk S1 fail-sync: this never happened, because the disk had nothing to sync"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putWithoutFaults(t, cluster)
			time.Sleep(time.Second)
			cluster.Do("disk S1 fail-sync")
		},
	},
	"chosen-fault-never-happens": {
		fails: true, test: putAfter("when op-arrived of txn drop response"), want: []string{"drop response` never happened"},
	},
	"chosen-fault-never-happens-among-random-ones": {
		fails: true, want: []string{"drop response` never happened"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putAfter("when op-arrived of txn drop response")(t, cluster)
			time.Sleep(4 * time.Second)
		},
	},
	"each-chosen-fault-happens-in-some-seed": {
		want: []string{"3 random runs passed"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
			cluster.EndFaults()
			cluster.Do("when op-arrived of put disk S1 slow 2")
			cluster.Do("when op-arrived of txn disk S1 slow 2")
			if strings.HasSuffix(t.Name(), "seed=1") {
				putOnce(t, cluster)
			} else {
				_, _ = cluster.Client().Txn(t.Context()).Then(clientv3.OpPut("k", "v")).Commit()
			}
		},
	},
	"chosen-faults-are-skipped": {
		fails: true, want: []string{"nothing was tested: .*drop response: this was skipped"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
			cluster.ExpireLease(1)
			putAfter("drop response")(t, cluster)
		},
	},
	"chosen-fault-is-refused": {
		fails: true, want: []string{"nothing was tested: .*beyond-model"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putOnce(t, cluster)
			cluster.Do("disk S2 corrupt-value k")
		},
	},
	"scheduled-fault": {
		test: putOnce, want: []string{"3 random runs passed"},
		options: []etcdtest.Option{etcdtest.Scenario("castaway 1\nat 1ms crash S3\nrun 1s")},
	},
	"scheduled-fault-is-late": {
		fails: true, test: putOnce, want: []string{"ended before `at 50s crash S3`"},
		options: []etcdtest.Option{etcdtest.Scenario("castaway 1\nat 50s crash S3\nrun 60s")},
	},
	"loop": {
		fails: true, want: []string{"called in a loop"}, test: putWithoutFaults,
		after: func(t *testing.T) {
			for range 2 {
				etcdtest.Run(t, putWithoutFaults, etcdtest.Seeds(1))
			}
		},
	},
	"watches-everything": {
		fails: true, options: []etcdtest.Option{only(faults.Compaction)}, want: []string{"the watch has ended"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			watch := cluster.Client().Watch(t.Context(), "", clientv3.WithPrefix())
			go func() {
				for r := range watch {
					if r.CompactRevision != 0 {
						t.Error("the watch has ended")
					} else if key := string(r.Events[0].Kv.Key); key != "k" {
						panic("a foreign key: " + key)
					}
				}
			}()
			putForAMinute(t, cluster, func() {})
		},
	},
	"storm": {
		options: []etcdtest.Option{etcdtest.Seeds(1), only(faults.Compaction)}, test: readAfterEachEvent,
		want: []string{"warning: .*c1 sent `get k` \\d+ times per second. This fault is enough to cause those requests: compaction: "},
	},
	"watch-storm": {
		options: []etcdtest.Option{etcdtest.Seeds(1), only(faults.Compaction)}, want: []string{"c1 sent `watch k` "},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			for client := cluster.Client(); ctx.Err() == nil; {
				<-client.Watch(ctx, "k", clientv3.WithRev(1))
			}
		},
	},
	"storm-of-refused-calls": {
		slow: true, options: []etcdtest.Option{etcdtest.Seeds(10), only(faults.QuorumLoss)},
		want: []string{"c1 sent `Watch \\(etcdserver: no leader\\)` .* cause those requests: quorum-loss: "},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(t.Context()), time.Minute)
			defer cancel()
			for client := cluster.Client(); ctx.Err() == nil; {
				<-client.Watch(ctx, "k")
			}
		},
	},
	"retries-of-clientv3": {
		options: []etcdtest.Option{etcdtest.Seeds(10), only(faults.QuorumLoss)}, unwanted: "times per second",
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			client := cluster.Client()
			for range 30 {
				_, _ = client.Get(clientv3.WithRequireLeader(t.Context()), "k")
				time.Sleep(time.Second)
			}
		},
	},
	"startup-outage-meets-a-call-that-never-connects": {
		options: []etcdtest.Option{etcdtest.Seeds(10), only(faults.StartupOutage)}, want: []string{"passed"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			if _, err := cluster.Client().Get(ctx, "k"); err == nil {
				t.Skip("the outage has not hit it")
			}
			time.Sleep(time.Minute)
			_ = put(t, cluster.Client())
		},
	},
	"recovers-slowly": {test: func(t *testing.T, cluster *etcdtest.Cluster) {
		putForAMinute(t, cluster, func() {})
		cluster.Eventually(time.Minute, func(context.Context) error { time.Sleep(11 * time.Second); return nil })
	}},
	"recovers-too-late": {
		slow: true, fails: true, want: []string{"1m0s after the end of the faults.*: the check succeeded only after 1h"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putOnce(t, cluster)
			cluster.Eventually(time.Minute, func(context.Context) error { time.Sleep(time.Hour); return nil })
		},
	},
	"startup-outage-meets-nothing": {
		options: []etcdtest.Option{etcdtest.Seeds(10), only(faults.StartupOutage)},
		fails:   true, want: []string{"nothing was tested: .*no fault affected"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			client := cluster.Client()
			client.ActiveConnection().Connect() // since 3.7, clientv3 waits for the first request
			time.Sleep(time.Minute)
			_ = put(t, client)
		},
	},
	"always-busy": {
		options: []etcdtest.Option{etcdtest.Seeds(1), only(faults.Disconnect)}, unwanted: "warning",
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			client := cluster.Client()
			for i := range 500 {
				if i < 5 {
					time.Sleep(time.Second)
				}
				_, _ = client.Get(t.Context(), "k")
			}
		},
	},
	"tls": {want: []string{"3 random runs passed"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		cluster.EndFaults()
		address := strings.Replace(cluster.Endpoint(), "http:", "https:", 1)
		client, _ := clientv3.New(clientv3.Config{Endpoints: []string{address}, TLS: &tls.Config{RootCAs: x509.NewCertPool()}})
		if err := put(t, client); err != nil {
			t.Error(err)
		}
	}},
	"subtest-in-a-schedule": {explores: true, fails: true, want: []string{"call t.Run and t.Parallel around Explore"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		t.Run("put", func(t *testing.T) { putWithoutFaults(t, cluster) })
	}},
	"never-recovers": {
		fails: true, want: []string{`run_test.go:\d+: 1m0s after the end of the faults.*: not yet`},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putOnce(t, cluster)
			cluster.Eventually(time.Minute, func(context.Context) error { return errors.New("not yet") })
		},
	},
	"two-failures": {
		fails: true, options: []etcdtest.Option{etcdtest.Seeds(5)},
		want: []string{`Failure 1 of 2, in 4 of 5 random runs, starting with seed 0\.\n.*\n.*common`, `Failure 2 of 2, in 1 of 5 random runs, starting with seed 3\.\n.*\n.*rare`},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			putWithoutFaults(t, cluster)
			if strings.HasSuffix(t.Name(), "seed=3") {
				t.Fatal("rare")
			}
			t.Fatal("common")
		},
	},
	"two-causes": {
		fails: true, slow: true, options: []etcdtest.Option{only(faults.LostRequest, faults.LostResponse)},
		want: []string{"Failure 1 of 1", "also fails with other kinds", "lost-request: ", "lost-response: "},
		test: func(t *testing.T, cluster *etcdtest.Cluster) { putForAMinute(t, cluster, t.Fail) },
	},
	"requested-kind-never-happens": {
		fails: true, options: []etcdtest.Option{etcdtest.With(faults.KeyDeletion)}, want: []string{"nothing was tested: .*key-deletion"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) { putForAMinute(t, cluster, func() {}) },
	},
	"own-backoff": {want: []string{"checked by porcupine: 1"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		cluster.EndFaults()
		config := cluster.Config()
		config.DialOptions = []grpc.DialOption{grpc.WithBackoffMaxDelay(time.Second)} //nolint:staticcheck // as many do
		client, _ := clientv3.New(config)
		cluster.Do("crash S1 S2 S3")
		time.AfterFunc(2*time.Minute, func() { cluster.Do("restart") })

		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute+5*time.Second)
		defer cancel()
		if _, err := client.Get(ctx, "k"); err != nil {
			t.Error(err)
		}
	}},
	"owns-the-cluster": {test: func(t *testing.T, cluster *etcdtest.Cluster) {
		cluster.EndFaults()
		cluster.Do("pass-revisions")
		client := cluster.Client()
		for revision := range int64(4) {
			if r, err := client.Get(t.Context(), "", clientv3.WithPrefix(), clientv3.WithRev(revision)); err != nil || r.Count > 0 {
				t.Errorf("at revision %d: %v, %v", revision, r, err)
			}
		}

		set(t, client, "\xfflast", "kept")
		cluster.Do("pass-revisions")
		if r := <-client.Watch(t.Context(), "", clientv3.WithPrefix(), clientv3.WithRev(1)); len(r.Events) != 1 || r.Events[0].Kv.ModRevision != 4 {
			t.Error(r.Events)
		}
	}},
	"web-service": {
		slow: true, readsStacks: true, options: []etcdtest.Option{etcdtest.Seeds(1)},
		want: []string{`real network at run_test.go:\d+ .*httptest.NewServer.*Use an in-memory one`, "1 random run passed"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			defer httptest.NewServer(nil).Close()
			putWithoutFaults(t, cluster)
		},
	},
	"no-requests": {fails: true, want: []string{"nothing was tested"}, test: func(*testing.T, *etcdtest.Cluster) {}},
	"skips": {fails: true, want: []string{"nothing was tested"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		_ = put(t, cluster.Client())
		t.Skip()
	}},
	// Without faults it fails too, but elsewhere, so shrinking must keep the outage.
	"fails-in-two-ways": {
		fails: true, slow: true, options: []etcdtest.Option{etcdtest.Seeds(10), only(faults.LeaseOutage)},
		want: []string{"not registered", "lease-outage: ", `lease c1 expires`},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			session, err := concurrency.NewSession(cluster.Client(), concurrency.WithTTL(5))
			if err != nil {
				t.Fatal(err)
			}
			defer t.Log("done")
			cluster.WaitForFaults()
			time.Sleep(20 * time.Second)
			select {
			case <-session.Done():
				t.Error("not registered")
			default:
				t.Error("something else")
			}
		},
	},
	"seeded-random": {options: severalFaults, fails: true, want: []string{"these are enough"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		time.Sleep(time.Duration(rand.Int63n(1e9))) // must be the same in each run
		putForAMinute(t, cluster, func() { t.Fatal("a put has failed") })
	}},
	"nondeterministic": {
		fails: true, options: []etcdtest.Option{etcdtest.Seeds(1)},
		want: []string{`is not deterministic.*\n.*The first difference:\n.*put k \d+\n.*put k \d+\n`},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			_, _ = cluster.Client().Put(t.Context(), "k", fmt.Sprint(randv2.Int())) // must differ
			time.Sleep(10 * time.Second)
			if os.Mkdir(os.TempDir()+"/ran", 0o700) == nil {
				t.Error("it fails the first time")
			}
		},
	},
	"castaway-panics": {
		readsStacks: true,
		fails:       true, want: []string{"says nothing about the program", "Castaway has a bug: panic"},
		options: []etcdtest.Option{etcdtest.Seeds(1)},
		test: func(*testing.T, *etcdtest.Cluster) {
			go new(simserver.Cluster).CompactTo(1) // it has no simulation
			time.Sleep(time.Second)
		},
	},
	"castaway-bug": {
		fails: true, want: []string{"says nothing about the program", "Castaway has a bug: ElectionSafety"},
		options: []etcdtest.Option{etcdtest.Seeds(1), scenarioFile("../examples/bugs/vote-not-persisted.scenario")},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			time.Sleep(time.Second)
			if err := put(t, cluster.Client()); err != nil {
				t.Error(err)
			}
		},
	},
}

func only(kinds ...faults.Kind) etcdtest.Option {
	isKept := func(k faults.Kind) bool { return slices.Contains(kinds, k) }
	return etcdtest.Without(slices.DeleteFunc(faults.Kinds(), isKept)...)
}

func scenarioFile(name string) etcdtest.Option {
	text, _ := os.ReadFile(name) // an empty scenario is invalid
	return etcdtest.Scenario(string(text))
}

// In at least a fifth of the seeds, a program experiences each of the faults that it must handle.
func TestFaultsReachThePrograms(t *testing.T) {
	depth.SkipIfShort(t, "it needs many seeds")
	const seeds = 50
	var lost, compacted, unknown atomic.Int64
	gotest.RunSubtests(t, gotest.NewSuite[*seedtest.Outcome](t, seeds), func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			cluster := etcdtest.New(t, etcdtest.RandomFaults(seed))
			session, err := concurrency.NewSession(cluster.Client())
			if err != nil {
				t.Fatal(err)
			}

			go func() {
				for r := range cluster.Client().Watch(t.Context(), "k") {
					compacted.Add(min(r.CompactRevision, 1))
				}
			}()

			putForAMinute(t, cluster, sync.OnceFunc(func() { unknown.Add(1) }))
			cluster.WaitForFaults()
			select {
			case <-session.Done():
				lost.Add(1)
			default:
			}
		})
	})

	t.Logf("sessions of 60 s lost: %d, watches compacted: %d, unknown outcomes: %d", lost.Load(), compacted.Load(), unknown.Load())
	if min(lost.Load(), compacted.Load(), unknown.Load()) < seeds/5 {
		t.Errorf("one of them is below %d of %d seeds", seeds/5, seeds)
	}
}
