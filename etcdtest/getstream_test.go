package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc/codes"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// fillRange writes keys with the prefix k/ in one transaction.
func fillRange(t *testing.T, cluster *etcdtest.Cluster, keys int) {
	var puts []clientv3.Op
	for i := range keys {
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("k/%03d", i), "v"))
	}
	if _, err := cluster.ReliableClient().Txn(t.Context()).Then(puts...).Commit(); err != nil {
		t.Fatal(err)
	}
}

// streamSizes returns the number of keys in each message that arrives, and the error of the stream.
func streamSizes(ctx context.Context, client *clientv3.Client, options ...clientv3.OpOption) (sizes []int, err error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	stream, err := client.GetStream(ctx, "k/", append(options, clientv3.WithPrefix())...)
	if err != nil {
		return nil, err
	}
	for message := range stream {
		if err := message.Err(); err != nil {
			return sizes, err
		}
		sizes = append(sizes, len(message.Kvs))
	}
	return sizes, nil
}

// listsUntil reads 35 keys again and again, until it is satisfied with an attempt.
func listsUntil(isSatisfied func(sizes []int, err error) bool) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		fillRange(t, cluster, 35)
		for client := cluster.Client(); ; time.Sleep(time.Second) {
			if sizes, err := streamSizes(t.Context(), client); isSatisfied(sizes, err) {
				if fmt.Sprint(sizes) != "[10 20 5]" {
					t.Errorf("listed only %v", sizes)
				}
				return
			}
		}
	}
}

// streamsInProcess fails if an incarnation gets anything from a stream after its crash.
func streamsInProcess(t *testing.T, cluster *etcdtest.Cluster) {
	fillRange(t, cluster, 35)
	outside := cluster.Client()
	var newest atomic.Int64
	cluster.Process(func(client *clientv3.Client) {
		own := newest.Add(1)
		for _, x := range []*clientv3.Client{client, outside} {
			go func() {
				time.Sleep(20 * time.Second)
				_, _ = streamSizes(context.Background(), x)
				if own != newest.Load() {
					t.Error("a dead process has read a stream")
				}
			}()
		}

		if _, err := streamSizes(context.Background(), client); err != nil {
			t.Errorf("the process has seen its crash: %v", err)
		}
		set(t, client, "done", "")
	})
	time.Sleep(time.Minute)
}

// TestVerdicts runs each of these with aimed faults, with random faults, and under Explore.
func init() {
	for name, s := range map[string]subject{
		"correct": {test: listsUntil(func(_ []int, err error) bool { return err == nil })},
		"ignores-errors": {
			test: listsUntil(func([]int, error) bool { return true }), options: []etcdtest.Option{only(faults.LostRequest)},
			fails: true, want: []string{`listed only \[\]`, `get --prefix k/ → error: .* \(getstream_test.go:\d+`},
		},
		"keeps-partial-result": {
			test: listsUntil(func(sizes []int, _ error) bool { return len(sizes) > 0 }), options: []etcdtest.Option{only(faults.BrokenStream)},
			fails: true, want: []string{`listed only \[10\]`, `\*.*after its first ten keys`, `get --prefix k/ → error: broken connection`},
		},
		"ignores-compaction": {
			test:    listsUntil(func(_ []int, err error) bool { return err == nil || errors.Is(err, rpctypes.ErrCompacted) }),
			options: []etcdtest.Option{only(faults.Compaction)},
			fails:   true, want: []string{`listed only \[10\]`, `\*.*after its first ten keys`, `get --prefix k/ → error: .*compacted`},
		},
		"in-process": {test: streamsInProcess, options: []etcdtest.Option{only(faults.ProgramCrash)}},
	} {
		s.options = append(s.options, etcdtest.Seeds(20))
		subjects["stream-"+name] = s
		s.explores = true
		subjects["explore-stream-"+name] = s
		s.explores, s.aims, s.unwanted = false, true, "fails with seed"
		subjects["aimed-stream-"+name] = s
	}

	subjects["stream-table"] = subject{
		aims: true, test: subjects["stream-correct"].test, want: []string{`compaction +broken-stream +lost.*\n +ok +ok +ok .* get k/`},
	}
	subjects["stream-of-one-message"] = subject{
		aims: true, want: []string{"Not tested because the response fit in one message.*\n.*compaction at get.*\n.*broken-stream at get"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			fillRange(t, cluster, 10)
			_, _ = streamSizes(t.Context(), cluster.Client())
		},
	}
	subjects["stream-step"] = subject{
		fails: true, want: []string{`c1: get --prefix k/ → k/000 = v.* \(of 35 keys\) \[read at revision 2\] \(getstream_test.go:`},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			cluster.EndFaults()
			fillRange(t, cluster, 35)
			_, _ = streamSizes(t.Context(), cluster.Client())
			t.Error("show the steps")
		},
	}
	subjects["stream-abandoned"] = subject{aims: true, test: func(t *testing.T, cluster *etcdtest.Cluster) {
		fillRange(t, cluster, 100)
		client := cluster.Client()
		retry(func() (*concurrency.Session, error) { return concurrency.NewSession(client) })
		if stream, err := client.GetStream(t.Context(), "k/", clientv3.WithPrefix()); err == nil {
			<-stream
		}
		cluster.WaitForFaults()
	}}
	subjects["stream-then-pause"] = subject{
		aims: true, options: []etcdtest.Option{only(faults.ProgramPause, faults.LeaseOutage)}, test: actsOnStreamedLock,
		fails: true, want: []string{"acted without the lock", "program-pause: c1 is suspended .* after get lock"},
	}
	subjects["stream-of-old-revision"] = subject{
		aims: true, options: []etcdtest.Option{only(faults.Compaction)},
		fails: true, want: []string{"the store is compacted after the first message"},
		test: func(t *testing.T, cluster *etcdtest.Cluster) {
			fillRange(t, cluster, 35)
			if sizes, _ := streamSizes(t.Context(), cluster.Client(), clientv3.WithRev(2)); len(sizes) == 1 {
				t.Error("listed only some keys")
			}
		},
	}
}

// actsOnStreamedLock reads its lock, and acts on it before the stream has ended.
func actsOnStreamedLock(t *testing.T, cluster *etcdtest.Cluster) {
	client, reliable := cluster.Client(), cluster.ReliableClient()
	session := retry(func() (*concurrency.Session, error) { return concurrency.NewSession(client) })
	_, _ = reliable.Put(t.Context(), "lock", "held", clientv3.WithLease(session.Lease()))

	if stream, err := client.GetStream(t.Context(), "lock"); err == nil {
		for message := range stream {
			if value, _ := get(t, reliable, "lock"); len(message.GetKvs()) > 0 && value == "" {
				t.Error("acted without the lock")
			}
		}
	}
	cluster.WaitForFaults()
}

// Run and Explore refuse the same options as etcd, and put the header only in the last message.
func TestGetStreamIsServedAsByEtcd(t *testing.T) {
	test := func(t *testing.T, cluster *etcdtest.Cluster) {
		fillRange(t, cluster, 35)
		client := cluster.ReliableClient()
		for _, option := range []clientv3.OpOption{clientv3.WithSort(clientv3.SortByKey, clientv3.SortDescend), clientv3.WithMinModRev(1)} {
			if _, err := streamSizes(t.Context(), client, option); status.Code(err) != codes.Unimplemented {
				t.Errorf("got %v, want the code Unimplemented", err)
			}
		}

		var got []string
		stream, _ := client.GetStream(t.Context(), "k/", clientv3.WithPrefix(), clientv3.WithLimit(31))
		for m := range stream {
			got = append(got, fmt.Sprint(len(m.Kvs), m.Header != nil, m.Count, m.More))
		}
		if want := "10 false 0 false; 20 false 0 false; 1 true 35 true"; strings.Join(got, "; ") != want {
			t.Errorf("got %q, want %s", got, want)
		}
		_, _ = streamSizes(t.Context(), cluster.Client())
	}

	t.Run("Run", func(t *testing.T) { etcdtest.Run(t, test, etcdtest.Seeds(1)) })
	t.Run("Explore", func(t *testing.T) { etcdtest.Explore(t, test, etcdtest.MaxDelay(0)) })
}

// A program that reads slowly holds up the member, as it would with etcd, so a compaction can overtake it.
func TestCompactionOvertakesSlowStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t)
		client := cluster.Client()
		for i := range 200 {
			set(t, client, fmt.Sprint("k/", i), strings.Repeat("v", 100_000))
		}

		stream, err := client.GetStream(t.Context(), "k/", clientv3.WithPrefix())
		if err != nil {
			t.Fatal(err)
		}
		<-stream
		set(t, client, "other", "")
		cluster.Compact()
		if _, err := clientv3.GetStreamToGetResponse(stream); !errors.Is(err, rpctypes.ErrCompacted) {
			t.Errorf("got %v, want %v", err, rpctypes.ErrCompacted)
		}
	})
}

// clientv3.New makes this call in 3.8 if DialTimeout is set.
func TestExploreServesHealthCheck(t *testing.T) {
	etcdtest.Explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		r, err := healthpb.NewHealthClient(client.ActiveConnection()).Check(t.Context(), &healthpb.HealthCheckRequest{})
		if r.GetStatus() != healthpb.HealthCheckResponse_SERVING {
			t.Errorf("got %v, %v", r, err)
		}
		_ = put(t, client)
	})
}
