package etcdtest_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/programs"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// finishJob lets a process move a job from todo/ to done/.
func finishJob(finish func(context.Context, *clientv3.Client) error) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		reliable := cluster.ReliableClient()
		set(t, reliable, "todo/job", "")
		cluster.Process(func(client *clientv3.Client) { _ = finish(t.Context(), client) })
		if r, _ := reliable.Get(t.Context(), "done/job"); r.Count == 0 {
			t.Error("the job is lost")
		}
	}
}

// watchAfterlife fails if an incarnation does anything once the next has begun.
func watchAfterlife(t *testing.T, cluster *etcdtest.Cluster) {
	var newest atomic.Int64
	outside := cluster.ReliableClient()
	cluster.Process(func(*clientv3.Client) {
		own := newest.Add(1)
		checkAlive := func(what string) {
			if own != newest.Load() {
				t.Error("a dead process: " + what)
			}
		}
		later := func(what string, do func()) {
			go func() {
				time.Sleep(20 * time.Second)
				do()
				checkAlive(what)
			}()
		}

		client, _ := clientv3.New(cluster.Config()) // as a library would
		t.Cleanup(func() { _ = client.Close() })
		session, _ := concurrency.NewSession(client, concurrency.WithTTL(5))
		t.Cleanup(func() { _ = session.Close() })
		defer checkAlive("a deferred call")
		later("a touch", func() { cluster.Lock("file").Touch(own) })
		later("a request of another client", func() { _ = put(t, outside) })
		later("a renewal", func() { _, _ = client.KeepAliveOnce(t.Context(), session.Lease()) })
		time.AfterFunc(20*time.Second, func() {
			if session.Ctx().Err() != nil {
				t.Error("a session has ended")
			}
		})
		set(t, client, "k", "")
	})

	time.Sleep(30 * time.Second)
	if r, _ := outside.Leases(t.Context()); len(r.Leases) != 1 {
		t.Errorf("%d leases are alive", len(r.Leases))
	}
}

// holdMutexInProcess holds a mutex during a request, and the next incarnation needs it too.
func holdMutexInProcess(t *testing.T, cluster *etcdtest.Cluster) {
	var mu sync.Mutex
	var incarnations atomic.Int64
	cluster.Process(func(client *clientv3.Client) {
		own := fmt.Sprint(incarnations.Add(1))
		mu.Lock()
		defer mu.Unlock()

		cleanup := "dead"
		defer func() { set(t, client, cleanup, own) }()
		set(t, client, "k", own)
		cleanup = "alive"
	})

	if value, _ := get(t, cluster.ReliableClient(), "dead"); value != "" {
		t.Error("a deferred request has arrived")
	}
}

// TestVerdicts runs each of these under Run and under Explore.
func init() {
	for name, s := range map[string]subject{
		"two-writes": {
			test: finishJob(programs.FinishInTwoSteps), fails: true,
			want: []string{"the job is lost", `program-crash: c\d: del todo/job|\*.*the process of c1 crashes`},
		},
		"one-write": {test: finishJob(programs.Finish)},
		"afterlife": {test: watchAfterlife},
		"mutex":     {test: holdMutexInProcess, slow: true, readsStacks: true, unwanted: "real time"},
		"fatal": {fails: true, unwanted: "has returned", test: func(t *testing.T, cluster *etcdtest.Cluster) {
			cluster.Process(func(*clientv3.Client) { t.FailNow() })
			t.Error("Process has returned")
		}},
		"cached-client": {fails: true, want: []string{noVerdict, "global variable"}, test: func(t *testing.T, cluster *etcdtest.Cluster) {
			cached := sync.OnceValue(cluster.Client)
			cluster.Process(func(*clientv3.Client) { _ = put(t, cached()) })
		}},
	} {
		s.options = []etcdtest.Option{only(faults.ProgramCrash), etcdtest.Seeds(20)}
		subjects["process-"+name] = s
		s.explores = true
		subjects["explore-process-"+name] = s
	}
}

// A crash leaves no goroutine in the test's own bubble, and the saved run shows it.
func TestProcessInOwnBubble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.RandomFaults(1), only(faults.ProgramCrash))
		cluster.Process(func(client *clientv3.Client) {
			session, _ := concurrency.NewSession(client)
			client.Watch(session.Ctx(), "k")
			for range 300 {
				set(t, client, "k", "")
				time.Sleep(time.Second)
			}
		})

		text, _ := cluster.Scenario()
		if _, err := scenario.Parse(text); err != nil || !strings.Contains(text, "its process crashes") {
			t.Errorf("%v:\n%s", err, text)
		}
	})
}
