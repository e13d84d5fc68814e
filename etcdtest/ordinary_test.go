package etcdtest_test

import (
	"context"
	"log"
	"net/http/httptest"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/programs"
)

// addUnder lets two goroutines add to a counter, with no other protection than a mutex.
func addUnder(newMutex func() sync.Locker) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		compete(t, cluster.Client(), new(sync.Mutex))
		mu := newMutex()
		addTwice(func(ctx context.Context, client *clientv3.Client, key string) error {
			mu.Lock()
			defer mu.Unlock()
			return programs.AddBlindly(ctx, client, key)
		}, true)(t, cluster)
	}
}

// compete lets one goroutine wait for a mutex during the request of another.
func compete(t *testing.T, client *clientv3.Client, mu sync.Locker) {
	work := func() {
		mu.Lock()
		defer mu.Unlock()
		_ = put(t, client)
	}
	concurrently(work, work)
}

// exitOnLostSession is a service that calls exit when its session ends, which that of the first incarnation does.
func exitOnLostSession(exit func(*etcdtest.Cluster)) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		var incarnations atomic.Int64
		cluster.Process(func(client *clientv3.Client) {
			if incarnations.Add(1) > 1 {
				return
			}

			session := retry(func() (*concurrency.Session, error) { return concurrency.NewSession(client) })
			go func() {
				defer t.Error("a deferred call ran after the exit")
				<-session.Done()
				exit(cluster)
			}()
			cluster.ExpireLease(session.Lease())
			time.Sleep(time.Minute)
			set(t, client, "k", "")
			t.Error("a request was served after the exit")
		})
		time.Sleep(2 * time.Minute)
	}
}

var globalMutex sync.Mutex

// pool stands for a fixture that makes a channel on first use.
var pool = sync.OnceValue(func() chan bool { return make(chan bool) })

// TestVerdicts runs each of these under Run and under Explore.
func init() {
	for name, s := range map[string]subject{
		"mutex": {rebuilds: true, test: addUnder(func() sync.Locker { return new(sync.Mutex) })},
		"read-lock": {
			rebuilds: true, test: addUnder(func() sync.Locker { return new(sync.RWMutex).RLocker() }),
			fails: true, want: []string{"an update is lost", "To reproduce: .* -castaway.rebuild"},
		},
		"mutex-left-locked": {rebuilds: true, test: func(t *testing.T, cluster *etcdtest.Cluster) {
			began := time.Now()
			compete(t, cluster.Client(), &globalMutex)
			if time.Since(began) > time.Second {
				globalMutex.Lock()
			}
		}},
		"deadlock": {
			rebuilds: true, fails: true, want: []string{"The program fails", `deadlock, at ordinary_test.go:\d+.*mu.Lock`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				globalMutex.Lock()
				compete(t, cluster.Client(), &globalMutex)
			},
		},
		"deadlock-in-background": {
			rebuilds: true, fails: true, want: []string{`deadlock: .* at ordinary_test.go:\d+ .*second.Lock`},
			test: putTwice(func(*testing.T, *etcdtest.Cluster) {
				lockBoth := func(first, second *sync.Mutex) {
					first.Lock()
					time.Sleep(time.Second)
					second.Lock()
				}
				var a, b sync.Mutex
				go lockBoth(&a, &b)
				go lockBoth(&b, &a)
				time.Sleep(2 * time.Second)
			}),
		},
		"semaphore": {
			rebuilds: true, want: []string{`warning: .*still waits for a mutex.* at ordinary_test.go`},
			test: putTwice(func(*testing.T, *etcdtest.Cluster) {
				go func() {
					for semaphore := new(sync.Mutex); ; time.AfterFunc(time.Minute, semaphore.Unlock) {
						semaphore.Lock()
					}
				}()
			}),
		},
		"dead-in-once": {
			slow: true, readsStacks: true, fails: true, want: []string{noVerdict, "its deferred calls failed"},
			test: func(_ *testing.T, cluster *etcdtest.Cluster) {
				once := sync.OnceFunc(cluster.Exit)
				cluster.Process(func(*clientv3.Client) { once() })
			},
		},
		"exclusive-fixture": {
			before: func(t *testing.T) {
				if err := os.Mkdir(os.TempDir()+"/taken", 0o700); err != nil {
					t.Fatal(err)
				}
			},
			test: putOnce, fails: true, want: []string{noVerdict, "never began.*\n.*taken", "\nFAIL\n"},
		},
		"dead-holder-unlocks": {rebuilds: true, test: func(t *testing.T, cluster *etcdtest.Cluster) {
			var mu sync.Mutex
			compete(t, cluster.Client(), &mu)
			var hasExited atomic.Bool
			cluster.Process(func(*clientv3.Client) {
				mu.Lock()
				defer mu.Unlock()
				if !hasExited.Swap(true) {
					cluster.Exit()
				}
			})
		}},
		"dead-holder-never-unlocks": {
			rebuilds: true, fails: true, want: []string{noVerdict, `ordinary_test.go:\d+ .* that a crashed process holds`},
			test: func(_ *testing.T, cluster *etcdtest.Cluster) {
				cluster.Process(func(*clientv3.Client) {
					globalMutex.Lock()
					cluster.Exit()
				})
			},
		},
		"signal": {test: func(t *testing.T, cluster *etcdtest.Cluster) {
			ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt)
			defer stop()
			_, _ = cluster.Client().Put(ctx, "k", "")
		}},
		"exit": {test: exitOnLostSession((*etcdtest.Cluster).Exit)},
		"log-fatal": {
			test:  exitOnLostSession(func(*etcdtest.Cluster) { log.Fatal("the session is lost") }),
			fails: true, want: []string{"the session is lost", "call cluster.Exit"},
		},
		"exit-without-process": {
			test:  func(_ *testing.T, cluster *etcdtest.Cluster) { cluster.Exit() },
			fails: true, want: []string{noVerdict, `Exit was called at ordinary_test.go:\d+`},
		},
		"fixture": {
			test:  putTwice(func(*testing.T, *etcdtest.Cluster) { pool() }),
			after: func(*testing.T) { close(pool()) },
			fails: true, readsStacks: true, want: []string{noVerdict, `share something .* at ordinary_test.go:\d+.* inside the function`, "\nFAIL\n"},
		},
	} {
		s.unwanted = "real time"
		s.flags = fewSchedules
		s.aims = true
		s.options = []etcdtest.Option{only(), etcdtest.Timeout(5 * time.Minute)}
		subjects["ordinary-"+name] = s

		s.explores = true
		s.options = []etcdtest.Option{only(faults.SlowResponse), etcdtest.Timeout(5 * time.Minute)}
		subjects["explore-ordinary-"+name] = s
	}

	delete(subjects, "ordinary-mutex-left-locked") // seeds share no process

	neverUnlocks := subjects["ordinary-dead-holder-never-unlocks"]
	neverUnlocks.want = []string{"program fails", crashMayBeCause + `.*ordinary_test.go:\d+ .* that a crashed process holds`}
	subjects["ordinary-dead-holder-never-unlocks"] = neverUnlocks

	subjects["one-seed-after-rebuild"] = subject{
		rebuilds: true, flags: []string{"-test.run=TestSubject/one-seed-after-rebuild/^seed=1$"},
		test: subjects["fails-in-real-time"].test, fails: true, want: []string{"seed 1:\n.*is wrong"},
	}
	subjects["fails-only-before-rebuild"] = subject{
		rebuilds: true, flags: []string{"-test.parallel=1"}, fails: true, want: []string{"seed 0:\n.*it fails once"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			if os.Mkdir(os.TempDir()+"/ran", 0o700) == nil {
				t.Fatal("it fails once")
			}
			putUnderMutex(t, cluster)
		},
	}
	subjects["explore-order-at-mutex"] = subject{
		explores: true, rebuilds: true, options: onlyOrders, fails: true, want: []string{"the second has overtaken"},
		test: queueBehindSleeper,
	}
	subjects["explore-listener"] = subject{
		explores: true, slow: true, readsStacks: true, fails: true,
		want: []string{noVerdict, `real network at ordinary_test.go:\d+ .*httptest.NewServer.*Use an in-memory one`},
		test: putTwice(func(*testing.T, *etcdtest.Cluster) {
			server := httptest.NewServer(nil)
			defer server.Close()
			time.Sleep(time.Second)
		}),
	}

	outages := []etcdtest.Option{etcdtest.Seeds(40), only(faults.LeaseOutage, faults.QuorumLoss)}
	subjects["gives-up-during-recovery"] = subject{
		slow: true, options: outages, test: registerAgain(5), fails: true, want: []string{"not registered", "beginning during c1: put"},
	}
	subjects["persists-during-recovery"] = subject{slow: true, options: outages, test: registerAgain(1000)}
}

// queueBehindSleeper needs two deviations to fail, of which the first shows only in the queue for a mutex.
func queueBehindSleeper(t *testing.T, cluster *etcdtest.Cluster) {
	var mu sync.Mutex
	mu.Lock()
	time.AfterFunc(time.Second, mu.Unlock)

	worker := func(name string) func() {
		client := cluster.Client()
		return func() {
			get(t, client, "k")
			get(t, client, "k")
			mu.Lock()
			defer mu.Unlock()
			set(t, client, "last", name)
		}
	}
	observer := cluster.Client()
	concurrently(worker("first"), worker("second"), func() { get(t, observer, "k") })

	var other string
	concurrently(func() { other, _ = get(t, observer, "other") }, func() { set(t, observer, "other", "set") })
	if last, _ := get(t, observer, "last"); last == "first" && other != "" {
		t.Error("the second has overtaken the first")
	}
}

// registerAgain is a service that registers with each new session. After the first time, it limits its attempts.
func registerAgain(maxAttempts int) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		go func() {
			for attempts := 1000; ; attempts = maxAttempts {
				session := retry(func() (*concurrency.Session, error) { return concurrency.NewSession(client, concurrency.WithTTL(30)) })
				for range attempts {
					ctx, cancel := context.WithTimeout(session.Ctx(), time.Second)
					_, err := client.Put(ctx, "service", "up", clientv3.WithLease(session.Lease()))
					cancel()
					if err == nil {
						break
					}
				}
				<-session.Done()
			}
		}()

		cluster.WaitForFaults()
		time.Sleep(time.Minute)
		if value, _ := get(t, cluster.ReliableClient(), "service"); value == "" {
			t.Error("the service is not registered")
		}
	}
}
