package simserver

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
)

// testCluster is a cluster of three members, whose leader is S1 at first.
type testCluster struct {
	*Cluster
	t *testing.T
}

func startCluster(t *testing.T) testCluster {
	w := replay(t, "castaway 1\nat 1ms timeout S1\nrun 2s\n")
	if w.Leader() != 1 {
		t.Fatalf("the leader is %d, want 1", w.Leader())
	}
	c := Start(w, nil)
	t.Cleanup(c.Close)
	return testCluster{c, t}
}

// inBubble runs a test with a new cluster in virtual time.
func inBubble(t *testing.T, test func(t *testing.T, c testCluster)) {
	synctest.Test(t, func(t *testing.T) { test(t, startCluster(t)) })
}

// replay runs a scenario to its end.
func replay(t *testing.T, text string) *raftsim.World {
	t.Helper()
	s, err := scenario.ParseLong(text)
	must(t, err)
	w, err := raftsim.New(s.Config())
	must(t, err)
	w.RunUntil(s.Length())
	return w
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// execute executes an action of the scenario language.
func (c testCluster) execute(text string) {
	c.t.Helper()
	a, err := scenario.ParseAction(text, 3)
	must(c.t, err)
	must(c.t, c.Do(a))
	synctest.Wait()
}

// clientContext returns the context of a request from c1.
func (c testCluster) clientContext() context.Context {
	return metadata.NewIncomingContext(c.t.Context(), metadata.Pairs(api.ClientKey, "c1"))
}

func (c testCluster) put(member raft.ID, key string) error {
	_, err := c.Member(member).Do(c.clientContext(), kv.PutRequest{Key: key, Value: "v"})
	return err
}

func (c testCluster) exists(member raft.ID, key string) bool {
	c.t.Helper()
	response, err := c.Member(member).Do(c.clientContext(), kv.RangeRequest{Key: key})
	must(c.t, err)
	return response.(kv.RangeResponse).Count == 1
}

func TestWorldFollowsClock(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		time.Sleep(time.Minute)
		c.execute("heal")
		c.Observe(func(w *raftsim.World) {
			if want := 62*unit.Second + 1; w.Now() != want {
				t.Errorf("the world is at %v, want %v", w.Now(), want)
			}
		})
	})
}

// The order in which goroutines submit the requests of one instant must not affect the run.
func TestSimultaneousRequestsAreSorted(t *testing.T) {
	var hashes []uint64
	for _, keys := range []string{"abc", "cba", "bca"} {
		inBubble(t, func(t *testing.T, c testCluster) {
			time.Sleep(time.Millisecond)
			var calls sync.WaitGroup
			for _, key := range keys {
				calls.Go(func() {
					if err := c.put(1, string(key)); err != nil {
						t.Error(err)
					}
				})
				synctest.Wait()
			}

			calls.Wait()
			must(t, c.put(1, "d")) // reuses a slot
			c.Observe(func(w *raftsim.World) {
				hashes = append(hashes, w.Hash())
				if got, want := c.slotNames("c1"), []string{"c1", "c1/2", "c1/3"}; !slices.Equal(got, want) {
					t.Errorf("slots = %v, want %v", got, want)
				}
			})
		})
	}

	if len(slices.Compact(slices.Clone(hashes))) != 1 {
		t.Errorf("the runs have different hashes: %x", hashes)
	}
}

func TestRequestErrors(t *testing.T) {
	unavailable := func(err error) bool { return status.Code(err) == codes.Unavailable }
	timedOut := func(err error) bool { return errors.Is(err, kv.ErrTimeout) }
	for _, test := range []struct {
		fault       string
		isExpected  func(error) bool
		takesEffect bool
	}{
		{"crash S1", unavailable, false},
		{"when op-invoked of put drop request", timedOut, false},
		{"when op-arrived of put drop response", timedOut, true},
	} {
		inBubble(t, func(t *testing.T, c testCluster) {
			c.execute(test.fault)
			if err := c.put(1, "k"); !test.isExpected(err) {
				t.Errorf("%s: unexpected result %v", test.fault, err)
			}
			time.Sleep(5 * time.Second)
			if got := c.exists(2, "k"); got != test.takesEffect {
				t.Errorf("%s: the put took effect: %t, want %t", test.fault, got, test.takesEffect)
			}
		})
	}
}

func TestCrashFailsRequestInFlight(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		c.execute("when op-arrived of put crash leader")
		if err := c.put(1, "k"); status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), "connection error") {
			t.Errorf("error = %v, want a connection error", err)
		}
	})
}

func TestCloseUnblocksCallers(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		c.execute("pause S1")
		errs := make(chan error)
		go func() { errs <- c.put(1, "k") }()
		go func() { errs <- c.Await(t.Context(), func(*raftsim.World) bool { return false }) }()
		time.Sleep(time.Second)
		c.Close()
		for _, err := range []error{<-errs, <-errs, c.put(2, "k")} {
			if !errors.Is(err, server.ErrStopped) {
				t.Errorf("error = %v, want %v", err, server.ErrStopped)
			}
		}
	})
}

func TestMoveLeader(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		if err := c.Member(2).MoveLeader(t.Context(), 3); status.Code(err) != codes.FailedPrecondition {
			t.Errorf("at a follower: error = %v, want FailedPrecondition", err)
		}
		must(t, c.Member(1).MoveLeader(t.Context(), 3))
		if leader := c.Member(3).Status().Leader; leader != 3 {
			t.Errorf("leader = %d, want 3", leader)
		}
	})
}
