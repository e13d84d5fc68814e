package explore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

func init() { goruntime.EtcdValCtxCh = nil } // as in etcdtest

// operation is a request of a random program. Its result depends on earlier ones through revision and lease.
type operation struct{ Verb, Key string }

// actor runs the operations of one goroutine, and logs everything that it can observe.
type actor struct {
	*clientv3.Client
	name     string
	revision int64
	lease    clientv3.LeaseID
	log      []string
}

func (a *actor) do(ctx context.Context, op operation) (result any, err error) {
	switch op.Verb {
	case "get":
		r, err := a.Get(ctx, op.Key)
		if err == nil {
			a.revision = r.Header.Revision
		}
		return r, err
	case "get-old":
		return a.Get(ctx, op.Key, clientv3.WithRev(a.revision))
	case "get-soon":
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		return a.Get(ctx, op.Key)
	case "put":
		return a.Put(ctx, op.Key, a.name, clientv3.WithLease(a.lease))
	case "del":
		return a.Delete(ctx, op.Key)
	case "swap":
		isUnchanged := clientv3.Compare(clientv3.ModRevision(op.Key), "<", a.revision+1)
		return a.Txn(ctx).If(isUnchanged).Then(clientv3.OpPut(op.Key, a.name)).Commit()
	case "grant":
		r, err := a.Grant(ctx, 2)
		if err == nil {
			a.lease = r.ID
		}
		return r, err
	case "revoke":
		return a.Revoke(ctx, a.lease)
	case "watch":
		ctx, cancel := context.WithTimeout(ctx, 1700*time.Millisecond)
		defer cancel()
		r := <-a.Watch(ctx, op.Key, clientv3.WithRev(a.revision))
		return fmt.Sprint(r.Header.GetRevision(), r.CompactRevision, len(r.Events)), nil
	}
	time.Sleep(1300 * time.Millisecond)
	return "slept", nil
}

// program has the operations of each goroutine.
type program struct {
	Actors [][]operation
	// SharesClient makes all goroutines use one client.
	SharesClient bool
}

// run runs p under a schedule. The outcome has all that its goroutines have observed, and the final keys.
func (p program) run(t *testing.T, bounds Bounds, schedule Schedule) (outcome string, trace Trace) {
	defer UseOneThread()()
	synctest.Test(t, func(t *testing.T) {
		r := Start(Config{Bounds: bounds, Schedule: schedule, Progress: new(atomic.Int64), Abort: func(s string) { panic(s) }})
		connect := func(isReliable bool) *clientv3.Client {
			client, err := clientv3.New(clientv3.Config{
				Endpoints: []string{"etcd"}, DialOptions: r.DialOptions(isReliable), Logger: zap.NewNop(),
				BackoffJitterFraction: 1e-300, // nothing seeds math/rand here
			})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = client.Close() })
			return client
		}

		var actors []*actor
		for i := range p.Actors {
			a := &actor{name: fmt.Sprint(i)}
			if p.SharesClient && i > 0 {
				a.Client = actors[0].Client
			} else {
				a.Client = connect(false)
			}
			actors = append(actors, a)
		}

		var all sync.WaitGroup
		for i, a := range actors {
			all.Go(func() {
				for _, op := range p.Actors[i] {
					result, err := a.do(t.Context(), op)
					if err != nil && strings.HasPrefix(err.Error(), rpctypes.ErrTimeout.Error()) {
						err = rpctypes.ErrTimeout // the reduction takes all timeouts for one
					}
					a.log = append(a.log, fmt.Sprintf("%+v %v at %v", result, err, r.now()))
				}
			})
		}

		all.Wait()

		keys, err := connect(true).Get(t.Context(), "", clientv3.WithPrefix())
		outcome = fmt.Sprint(keys, err)
		for _, a := range actors {
			outcome += "\n" + strings.Join(a.log, "; ")
		}
		trace = r.Stop()
	})
	return outcome, trace
}

// outcomes returns the fewest deviations with which a search finds each outcome of p.
func (p program) outcomes(t *testing.T, bounds Bounds, s *Search) map[string]int {
	found := map[string]int{}
	for next := s.Next(1); len(next) > 0; next = s.Next(1) {
		outcome, trace := p.run(t, bounds, next[0])
		if _, isKnown := found[outcome]; !isKnown {
			found[outcome] = len(next[0].Deviations)
		}
		s.Add(trace)
	}
	return found
}

func drawProgram(t *rapid.T) (program, Bounds) {
	verbs := []string{"get", "get", "get-old", "get-soon", "put", "put", "del", "swap", "grant", "revoke", "sleep", "watch"}
	p := program{SharesClient: rapid.IntRange(0, 3).Draw(t, "sharing") == 3}
	if p.SharesClient {
		verbs = verbs[:len(verbs)-1] // clientv3 sends simultaneous requests for watchers in a random order
	}

	op := rapid.Custom(func(t *rapid.T) operation {
		return operation{rapid.SampledFrom(verbs).Draw(t, "verb"), rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key")}
	})
	const delay = 2500 * time.Millisecond
	bounds := rapid.SampledFrom([]Bounds{{}, {Faults: 1}, {Delay: delay}, {Faults: 2}, {Faults: 1, Delay: delay}}).Draw(t, "bounds")
	bounds.Kinds.Without = rapid.SliceOfN(rapid.SampledFrom([]faults.Kind{faults.SlowResponse, faults.LostRequest}), 0, 4).Draw(t, "without")
	n := rapid.IntRange(2, 3).Draw(t, "actors")
	maxOperations := 5 - n
	if bounds.Faults == 2 || (bounds.Faults > 0 && bounds.Delay > 0) { // otherwise, there are too many schedules
		n, maxOperations = 2, 2
	}
	p.Actors = rapid.SliceOfN(rapid.SliceOfN(op, 1, maxOperations), n, n).Draw(t, "operations")
	return p, bounds
}

// The reduction loses no outcome, and finds each with as few deviations. Nor do shards lose any.
func TestReduction(t *testing.T) {
	depth.FewerChecks(t)
	const limit = 400
	var compared, reduced, unreduced int
	rapid.Check(t, func(rt *rapid.T) {
		p, bounds := drawProgram(rt)
		all := &Search{Limit: limit, NoReduction: true}
		some := &Search{Limit: limit}
		want := p.outcomes(t, bounds, all)
		if all.Diverged > 0 {
			rt.Fatalf("the schedule %v has diverged", all.FirstDiverged)
		}
		if !all.IsComplete() {
			return
		}

		if got := p.outcomes(t, bounds, some); !maps.Equal(got, want) || !some.IsComplete() {
			rt.Fatalf("with reduction:\n%v\nwithout:\n%v", got, want)
		}
		compared++
		reduced += some.Finished
		unreduced += all.Finished

		for shard := range 2 {
			for outcome, deviations := range p.outcomes(t, bounds, &Search{Limit: limit, Shard: shard, Shards: 2}) {
				if want[outcome] == deviations {
					delete(want, outcome)
				}
			}
		}
		if len(want) > 0 {
			rt.Fatalf("no shard has found %v", want)
		}
	})

	t.Logf("%d programs have %d schedules, or %d with reduction", compared, unreduced, reduced)
	if depth.Complete() && reduced >= unreduced { // a few programs may all lack independent requests
		t.Error("nothing was reduced")
	}
}

// Without reduction, the number of schedules is that of the interleavings. Writes are never reduced, because each has
// a revision that its client can see.
func TestCounts(t *testing.T) {
	onlyOrders := Bounds{Kinds: faults.Set{Without: faults.Kinds()}}
	for _, test := range []struct {
		verb               string
		unreduced, reduced int
	}{{"get", 70, 26}, {"put", 70, 70}} {
		p := program{Actors: [][]operation{
			slices.Repeat([]operation{{test.verb, "a"}}, 2), slices.Repeat([]operation{{test.verb, "b"}}, 2),
		}}
		for i := range p.Actors { // other requests, so that it is not taken for polling
			p.Actors[i] = append(p.Actors[i], operation{test.verb, "c"}, operation{test.verb, "c"})
		}

		all := &Search{Limit: 1000, NoReduction: true}
		some := &Search{Limit: 1000}
		p.outcomes(t, onlyOrders, all)
		p.outcomes(t, onlyOrders, some)
		if all.Finished != test.unreduced || some.Finished != test.reduced {
			t.Errorf("%s: %d schedules, and %d with reduction", test.verb, all.Finished, some.Finished)
		}
	}
}

// A search that ends at its limit says how far it is complete, and needs no longer queue.
func TestLimit(t *testing.T) {
	// The steps 0 to 3 have two moves each, so there are 1, 4, 6, 4 and 1 schedules with 0 to 4 deviations.
	for limit, want := range map[int]string{
		4: "only up to 0 dev", 5: "only up to 1 dev", 10: "only up to 1 dev", 11: "only up to 2 dev", 16: "All 16 sch",
	} {
		s := &Search{Limit: limit, NoReduction: true}
		for next := s.Next(1); len(next) > 0; next = s.Next(1) {
			var trace Trace
			for step := next[0].nextStep(); step < 4; step++ {
				trace.Forks = append(trace.Forks, Fork{Step: step, Moves: [numRanks]int{otherOrder: 1}})
			}
			s.Add(trace)
		}
		if got := s.FormatPass(Bounds{}); !strings.Contains(got, want) || s.Finished != limit || len(s.queue) > 1 {
			t.Errorf("limit %d: %s", limit, got)
		}
	}
}

func TestParseSchedule(t *testing.T) {
	for text, isValid := range map[string]bool{
		"default": true, "0:1": true, "3:1,8:2": true,
		"": false, "3": false, "3:0": false, "-1:1": false, "3:1,3:2": false, "8:1,3:1": false, "3:1x": false, "3:1,": false,
	} {
		if err := new(Schedule).Set(text); (err == nil) != isValid {
			t.Errorf("%q: %v", text, err)
		}
	}
}
