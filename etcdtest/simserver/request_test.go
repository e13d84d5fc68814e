package simserver

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server/api"
)

// withEtcdTiming is like inBubble, with etcd's timing. Afterwards, the run must be correct, and its scenario must repeat
// it. It returns the run's hash.
func withEtcdTiming(t *testing.T, test func(t *testing.T, c testCluster)) (hash uint64) {
	synctest.Test(t, func(t *testing.T) {
		s, err := scenario.Parse("castaway 1\nrun 1s\n")
		must(t, err)
		w, err := NewElected(ScenarioConfig(s))
		must(t, err)
		if w.Leader() != 1 {
			t.Fatalf("the leader is %d, want 1", w.Leader())
		}

		c := testCluster{Start(w, nil), t}
		t.Cleanup(c.Close)
		test(t, c)
		time.Sleep(time.Second)
		c.Close()
		if err := c.Check(); !errors.Is(err, ErrNoRequests) {
			must(t, err)
		}

		var text strings.Builder
		must(t, c.WriteScenario(&text))
		if hash = w.Hash(); replay(t, text.String()).Hash() != hash {
			t.Errorf("the scenario does not repeat the run:\n%s", &text)
		}
	})
	return hash
}

// dial serves a member's gRPC services, and returns a connection to them.
func (c testCluster) dial(id raft.ID) *grpc.ClientConn {
	c.t.Helper()
	return dialGRPC(c.t, c.Cluster, id, "c1")
}

func requireLeader(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "hasleader", "true")
}

func (c testCluster) grant(id kv.LeaseID, ttl kv.TTL) {
	c.t.Helper()
	_, err := c.Member(1).Do(c.clientContext(), kv.LeaseGrantRequest{ID: id, TTL: ttl})
	must(c.t, err)
}

// start sends a request in the background. The result describes its outcome, and the whole seconds that it took.
func (c testCluster) start(member raft.ID, request kv.Request) <-chan string {
	result := make(chan string, 1)
	began := time.Now()
	go func() {
		text := "OK"
		if _, err := c.Member(member).Do(c.clientContext(), request); err != nil {
			text = status.Convert(err).Message()
		}
		result <- fmt.Sprint(text, " after ", time.Since(began).Truncate(time.Second))
	}()
	return result
}

var (
	aPut       = kv.PutRequest{Key: "k"}
	aGet       = kv.RangeRequest{Key: "k"}
	aStaleGet  = kv.RangeRequest{Key: "k", Serializable: true}
	aKeepAlive = kv.LeaseKeepAliveRequest{ID: 1}
	aTTL       = kv.LeaseTimeToLiveRequest{ID: 1}
)

func TestOutcomesAndTheirTimes(t *testing.T) {
	type call struct {
		member  raft.ID
		request kv.Request
		want    string
	}

	const timedOut = "etcdserver: request timed out"
	for name, test := range map[string]struct {
		before, after string
		wait          time.Duration
		calls         []call
	}{
		// S3 can't win, because it lacks an entry.
		"leader killed": {before: "isolate S3; put; heal; kill S1", calls: []call{
			{2, aPut, timedOut + ", possibly due to previous leader failure after 7s"},
			{3, aPut, timedOut + " after 7s"},
			{3, aGet, "etcdserver: leader changed after 1s"},
			{3, aGet, "OK after 1s"},
			{2, aKeepAlive, "OK after 1s"},
			{3, aKeepAlive, "OK after 1s"},
			{3, aTTL, "OK after 1s"},
		}},
		"leader isolated": {before: "isolate S1", calls: []call{
			{1, aPut, timedOut + " after 7s"},
			{1, aGet, timedOut + " after 7s"},
			{1, aKeepAlive, "OK after 0s"},
			{1, aTTL, "OK after 0s"},
			{1, kv.LeaseKeepAliveRequest{ID: 2}, "etcdserver: no leader after 7s"}, // it may expire first
		}},
		"no quorum": {before: "kill S1; kill S2", wait: 3 * time.Second, calls: []call{
			{3, aPut, "context deadline exceeded after 7s"},
			{3, aGet, timedOut + " after 7s"},
			{3, kv.TxnRequest{Success: []kv.Request{aStaleGet}, Failure: []kv.Request{aGet}}, timedOut + " after 7s"},
			{3, aKeepAlive, "etcdserver: no leader after 7s"},
			{3, aStaleGet, "OK after 0s"},
			{3, kv.TxnRequest{Success: []kv.Request{aStaleGet}}, "OK after 0s"},
			{3, kv.LeaseListRequest{}, "OK after 0s"},
		}},
		"quorum returns": {before: "isolate S3", wait: 3 * time.Second, after: "heal", calls: []call{
			{3, aPut, "OK after 0s"},
			{3, aKeepAlive, "OK after 0s"},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withEtcdTiming(t, func(t *testing.T, c testCluster) {
				c.grant(1, 60)
				c.grant(2, 1)
				time.Sleep(900 * time.Millisecond)
				for command := range strings.SplitSeq(test.before, "; ") {
					if command == "put" {
						must(t, c.put(1, "k"))
					} else {
						c.execute(command)
					}
				}

				time.Sleep(test.wait)
				var results []<-chan string
				for _, x := range test.calls {
					results = append(results, c.start(x.member, x.request))
					time.Sleep(10 * time.Millisecond)
				}
				if test.after != "" {
					c.execute(test.after)
				}

				for i, x := range test.calls {
					if got := <-results[i]; got != x.want {
						t.Errorf("%v at S%d: %s, want %s", x.request, x.member, got, x.want)
					}
				}
			})
		})
	}
}

func TestAbandonedWriteIsDropped(t *testing.T) {
	withEtcdTiming(t, func(t *testing.T, c testCluster) {
		c.execute("isolate S3")
		time.Sleep(3 * time.Second)
		ctx, cancel := context.WithTimeout(c.clientContext(), time.Second)
		defer cancel()
		if _, err := c.Member(3).Do(ctx, aPut); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("error = %v", err)
		}
		c.execute("heal")
		time.Sleep(3 * time.Second)
		if c.exists(3, "k") {
			t.Error("the put took effect")
		}
	})
}

// A renewal by an isolated leader holds whether the partition ends in time or not.
func TestIsolatedLeaderKeepsItsWord(t *testing.T) {
	for _, partition := range []time.Duration{500 * time.Millisecond, 3 * time.Second} {
		withEtcdTiming(t, func(t *testing.T, c testCluster) {
			c.grant(1, 5)
			time.Sleep(3 * time.Second)
			c.execute("isolate S1")
			if got := <-c.start(1, aKeepAlive); got != "OK after 0s" {
				t.Fatal(got)
			}
			time.Sleep(partition)
			c.execute("heal")
			time.Sleep(4900*time.Millisecond - partition)
			if r, err := c.Member(2).Do(c.clientContext(), aKeepAlive); err != nil || r.(kv.LeaseKeepAliveResponse).TTL != 5 {
				t.Errorf("partition of %v: %v, %v", partition, r, err)
			}
		})
	}
}

func TestScenarioConfig(t *testing.T) {
	for text, want := range map[string]raftsim.Timing{
		"":                        DefaultConfig(3).Timing,
		"timing heartbeat 50ms\n": {Election: raftsim.DefaultConfig(3).Timing.Election, Heartbeat: 50 * unit.Millisecond, MinTTL: 1},
		"timing election 1s..2s heartbeat 100ms\n": DefaultConfig(3).Timing,
		"bug vote-not-persisted\n":                 raftsim.DefaultConfig(3).Timing,
		"at 1ms timeout S2\n":                      DefaultConfig(3).Timing,
		"at 300ms transfer S2 # old\n":             DefaultConfig(3).Timing,
	} {
		s, err := scenario.Parse("castaway 1\n" + text + "run 1s\n")
		must(t, err)
		config := ScenarioConfig(s)
		w, err := raftsim.New(config)
		must(t, err)
		w.RunUntil(s.Length() / 2)
		if config.Timing != want || (strings.Contains(text, "S2") && w.Leader() != 2) {
			t.Errorf("%q: timing %+v, leader %d", text, config.Timing, w.Leader())
		}
	}
}

// Otherwise, a client that retries without a pause would stop virtual time.
func TestEveryResponseTakesTime(t *testing.T) {
	withEtcdTiming(t, func(t *testing.T, c testCluster) {
		g := grpc.NewServer()
		api.Register(g, c.Member(3), api.Config{})
		conn := c.dial(3)
		check := func(ctx context.Context, streams bool) {
			for service, info := range g.GetServiceInfo() {
				for _, method := range info.Methods {
					if (method.IsClientStream || method.IsServerStream) && !streams {
						continue
					}
					began := time.Now()
					err := conn.Invoke(ctx, "/"+service+"/"+method.Name, &emptypb.Empty{}, &emptypb.Empty{})
					if time.Since(began) < 2*time.Millisecond || (streams && !errors.Is(err, rpctypes.ErrGRPCNoLeader)) {
						t.Errorf("%s: %v after %v", method.Name, err, time.Since(began))
					}
				}
			}
		}
		check(t.Context(), false)

		c.execute("isolate S3")
		time.Sleep(3 * time.Second)
		check(requireLeader(t.Context()), true)
		c.execute("kill S3")
		began := time.Now()
		if _, err := c.dialRaw(3, "c1"); err == nil || time.Since(began) == 0 {
			t.Errorf("Dial: %v after %v", err, time.Since(began))
		}
	})
}

func TestStreamsEndWithoutLeader(t *testing.T) {
	withEtcdTiming(t, func(t *testing.T, c testCluster) {
		conn := c.dial(3)
		ended := make(chan error, 3)
		open := func(ctx context.Context, method string) {
			stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
			must(t, err)
			go func() { ended <- stream.RecvMsg(&emptypb.Empty{}) }()
		}

		open(t.Context(), "/etcdserverpb.Watch/Watch")
		for range 2 { // the second round needs a new timer
			open(requireLeader(t.Context()), "/etcdserverpb.Watch/Watch")
			open(requireLeader(t.Context()), "/etcdserverpb.Lease/LeaseKeepAlive")
			for _, outage := range []time.Duration{3 * time.Second, 6 * time.Second} {
				if len(ended) > 0 {
					t.Fatalf("a stream ended too early: %v", <-ended)
				}
				c.execute("isolate S3")
				time.Sleep(outage)
				c.execute("heal")
				time.Sleep(time.Second)
			}
			if len(ended) != 2 || !errors.Is(<-ended, rpctypes.ErrGRPCNoLeader) || !errors.Is(<-ended, rpctypes.ErrGRPCNoLeader) {
				t.Fatal(`want two streams to end with "no leader"`)
			}
		}
	})
}

func TestRestartedMemberServesOnlyWhenJoined(t *testing.T) {
	withEtcdTiming(t, func(t *testing.T, c testCluster) {
		must(t, c.put(1, "k"))
		for _, command := range []string{"kill S1", "kill S2", "kill S3", "restart S1"} {
			c.execute(command)
		}
		began := time.Now()
		time.AfterFunc(5*time.Second, func() { _ = c.Exec("restart S2") })
		r, err := pb.NewKVClient(c.dial(1)).Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Serializable: true})
		if err != nil || r.Count != 1 || time.Since(began) < 5*time.Second {
			t.Errorf("after %v: %v, %v", time.Since(began), r, err)
		}
	})
}

// Many leases of 5 s stay alive on one stream, also through a failover. The responses come in the order of the
// requests, and that order does not affect the run.
func TestManyLeasesOnOneStream(t *testing.T) {
	leases := depth.Count(100, 1000)
	run := func(seed uint64) uint64 {
		return withEtcdTiming(t, func(t *testing.T, c testCluster) {
			var grants []<-chan string
			for id := range kv.LeaseID(leases) {
				grants = append(grants, c.start(1, kv.LeaseGrantRequest{ID: id + 1, TTL: 5}))
			}

			for _, result := range grants {
				<-result
			}
			stream, err := pb.NewLeaseClient(c.dial(2)).LeaseKeepAlive(t.Context())
			must(t, err)
			rng := rand.New(rand.NewPCG(seed, 0))
			for round := range 4 {
				time.Sleep(5 * time.Second / 3)
				if round == 2 {
					c.execute("kill S1")
				}

				order := rng.Perm(leases)
				for _, i := range order {
					must(t, stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(i + 1)}))
				}

				for _, i := range order {
					if r, err := stream.Recv(); err != nil || r.ID != int64(i+1) || r.TTL != 5 {
						t.Fatalf("round %d, lease %d: %v, %v", round, i+1, r, err)
					}
				}
			}
		})
	}
	if hashes := []uint64{run(1), run(2)}; len(slices.Compact(hashes)) != 1 {
		t.Errorf("the runs differ: %x", hashes)
	}
}

func TestGeneratedLeaseIDsAvoidThoseOfClients(t *testing.T) {
	withEtcdTiming(t, func(t *testing.T, c testCluster) {
		response, err := c.Member(1).Do(c.clientContext(), kv.LeaseGrantRequest{TTL: 60})
		must(t, err)
		c.grant(response.(kv.LeaseGrantResponse).ID+2, 60)
		c.grant(0, 60)
	})
}
