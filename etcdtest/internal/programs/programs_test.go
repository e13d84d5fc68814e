package programs_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/internal/programs"
)

var (
	wrong   = flag.Bool("wrong", false, "test the wrong programs")
	explore = flag.Bool("explore", false, "use Explore instead of Run")
)

// check runs a test with a few seeds, or with -explore under a few schedules. -castaway.seeds and
// -castaway.max-schedules select more.
func check(t *testing.T, test func(*testing.T, *etcdtest.Cluster)) {
	t.Helper()
	if *explore {
		etcdtest.Explore(t, test, etcdtest.MaxSchedules(500))
	} else {
		etcdtest.Run(t, test, etcdtest.Seeds(10))
	}
}

// choose returns the program to test.
func choose[F any](wrongOne, rightOne F) F {
	if *wrong {
		return wrongOne
	}
	return rightOne
}

func TestSeats(t *testing.T) {
	check(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for seat := range 30 {
			if booked, err := programs.Book(t.Context(), client, fmt.Sprint("seat/", seat), "ann"); !booked || err != nil {
				t.Errorf("seat %d is taken, and nobody else books seats (%v)", seat, err)
			}
			time.Sleep(time.Second)
		}
	})
}

func TestStatus(t *testing.T) {
	etcdtest.Explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for _, status := range []string{"running", "done"} {
			if err := programs.Set(t.Context(), client, "job", status); err != nil {
				t.Fatal(err)
			}
		}

		if r, err := cluster.ReliableClient().Get(t.Context(), "job"); err != nil || string(r.Kvs[0].Value) != "done" {
			t.Errorf("the job is done, but its status is %v (%v)", r, err)
		}
	})
}

func TestCounter(t *testing.T) {
	add := choose(programs.AddBlindly, programs.Add)
	check(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		var done, unknown atomic.Int64
		inParallel(3, func(int) {
			client := cluster.Client()
			for range 20 {
				if add(t.Context(), client, "n") == nil {
					done.Add(1)
				} else {
					unknown.Add(1)
				}
				time.Sleep(time.Second)
			}
		})
		if n := finalNumber(t, cluster, "n"); n < done.Load() || n > done.Load()+unknown.Load() {
			t.Errorf("%d additions succeeded, %d may have, and the counter is %d", done.Load(), unknown.Load(), n)
		}
	})
}

func TestRetry(t *testing.T) {
	sell := choose(programs.SellAtLeastOnce, programs.SellOnce)
	check(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		inParallel(2, func(counter int) {
			client := cluster.Client()
			for i := range 20 {
				if err := sell(t.Context(), client, fmt.Sprint("ticket/", counter, "/", i)); err != nil {
					t.Error(err)
				}
				time.Sleep(time.Second)
			}
		})
		if n := finalNumber(t, cluster, "sold"); n != 40 {
			t.Errorf("40 tickets are sold, and %d are counted", n)
		}
	})
}

func TestLock(t *testing.T) {
	write := choose(programs.WriteLocked, programs.WriteFenced)
	check(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		inParallel(3, func(int) {
			client := cluster.Client()
			for range 4 {
				_ = write(t.Context(), client, cluster.Lock("ledger")) // after losing the lock, try again
				time.Sleep(time.Second)
			}
		})
	})
}

func TestFailedAcquisition(t *testing.T) {
	acquire := choose(programs.AcquireAndLeak, programs.Acquire)
	check(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		if session, err := acquire(t.Context(), cluster.Client(), "job"); err == nil {
			time.Sleep(30 * time.Second) // work while holding the lock
			session.Close()
		}
		cluster.WaitForFaults()

		// The first client is still running, so any lease that it has leaked is still being renewed.
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := acquire(ctx, cluster.ReliableClient(), "job"); err != nil {
			t.Errorf("nobody holds the lock, but a newcomer can't take it: %v", err)
		}
	})
}

func TestCache(t *testing.T) {
	follow := choose((*programs.Cache).FollowOnce, (*programs.Cache).Follow)
	check(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		cache := &programs.Cache{Client: cluster.Client(), Prefix: "config/"}
		ctx, cancel := context.WithCancel(t.Context())
		var following sync.WaitGroup
		following.Go(func() { _ = follow(cache, ctx) }) // returns when ctx is canceled
		writer := cluster.ReliableClient()
		for i := range 40 {
			if _, err := writer.Put(ctx, fmt.Sprint("config/", i), strconv.Itoa(i)); err != nil {
				t.Fatal(err)
			}
			if i%10 == 9 {
				_, _ = writer.Delete(ctx, fmt.Sprint("config/", i-5)) // a reliable client gets no errors
			}
			time.Sleep(time.Second)
		}
		cluster.Eventually(time.Minute, func(ctx context.Context) error {
			r, err := writer.Get(ctx, "config/", clientv3.WithPrefix())
			if err != nil {
				return err
			}
			stored := map[string]string{}
			for _, pair := range r.Kvs {
				stored[string(pair.Key)] = string(pair.Value)
			}
			if known := cache.Values(); !maps.Equal(known, stored) {
				return fmt.Errorf("the cache has %v, and etcd has %v", known, stored)
			}
			return nil
		})
		cancel()
		following.Wait()
	})
}

func TestLeader(t *testing.T) {
	number := choose(programs.IssueInvoicesBlindly, programs.IssueInvoices)
	check(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var mu sync.Mutex
		issued := map[int]bool{}
		inParallel(3, func(int) {
			client := cluster.Client()
			for ctx.Err() == nil {
				_ = number(ctx, client, func(n int) { // after losing leadership, campaign again
					mu.Lock()
					defer mu.Unlock()
					if issued[n] && !t.Failed() {
						t.Errorf("there are two invoices with the number %d", n)
					}
					issued[n] = true
				})
				time.Sleep(100 * time.Millisecond)
			}
		})
	})
}

func TestRegistration(t *testing.T) {
	register := choose(programs.RegisterOnce, programs.Register)
	check(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		ctx, cancel := context.WithCancel(t.Context())
		var registered sync.WaitGroup
		registered.Go(func() { _ = register(ctx, client, "service/web", "10.0.0.7:80") }) // returns when ctx is canceled
		cluster.WaitForFaults()
		time.Sleep(30 * time.Second) // a lease that was lost has expired by then
		reader := cluster.ReliableClient()
		cluster.Eventually(time.Minute, func(ctx context.Context) error {
			r, err := reader.Get(ctx, "service/web")
			if err == nil && r.Count == 0 {
				return errors.New("the service runs, and is not registered")
			}
			return err
		})
		cancel()
		registered.Wait()
	})
}

func TestJobs(t *testing.T) {
	finish := choose(programs.FinishInTwoSteps, programs.Finish)
	check(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		ctx := t.Context()
		reliable := cluster.ReliableClient()
		for job := range 5 {
			_, _ = reliable.Put(ctx, fmt.Sprint("todo/", job), "")
		}

		cluster.Process(func(client *clientv3.Client) { _ = finish(ctx, client) })

		if r, _ := reliable.Get(ctx, "done/", clientv3.WithPrefix()); r.Count != 5 {
			t.Errorf("%d of 5 jobs are done", r.Count)
		}
	})
}

func TestToken(t *testing.T) {
	if *explore {
		t.Skip("Explore has no users")
	}
	put := choose((*programs.Account).PutWithFirstToken, (*programs.Account).Put)
	check(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		cluster.AddUser("sensor", "secret", "sensors/")
		account := &programs.Account{Client: cluster.Client(), User: "sensor", Password: "secret"}
		for range 20 {
			_ = put(account, t.Context(), "sensors/door", "open") // a reading may be lost during a fault
			time.Sleep(time.Second)
		}
		cluster.Eventually(time.Minute, func(ctx context.Context) error { return put(account, ctx, "sensors/door", "open") })
	})
}

// inParallel calls do concurrently n times, and waits for all calls.
func inParallel(n int, do func(i int)) {
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { do(i) })
	}
	all.Wait()
}

// finalNumber ends all faults and reads the integer value of a key.
func finalNumber(t *testing.T, cluster *etcdtest.Cluster, key string) int64 {
	t.Helper()
	cluster.EndFaults()
	time.Sleep(10 * time.Second) // a write whose outcome is unknown may still take effect
	r, err := cluster.ReliableClient().Get(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.ParseInt(string(r.Kvs[0].Value), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
