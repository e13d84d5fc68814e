package etcdtest

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"path"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/seedtest"
)

var (
	isolateFlag = flag.Bool("castaway.isolate", true,
		"etcdtest: run each seed in a process of its own; turn it off for a debugger or a profile")
	realTimeFlag = flag.Duration("castaway.realtime", 5*time.Minute,
		"etcdtest: the total `time` for the seeds of a test that can't run in virtual time")
)

// Run calls test with a new cluster for each seed, and then checks the cluster. Each seed is a subtest in virtual time,
// with the random faults of that seed. Seeds run in parallel; after a failure, no further one is started. Run reports
// the lowest failing seed, with as few faults as cause the same failure. It also fails if no seed has tested anything,
// or if the event of a `when` has occurred in no seed. It only warns if no seed has had a fault. For a test without
// faults, call EndFaults before you create a client.
//
// Each seed has a process of its own, so it may leak goroutines, keep global state, panic or hang. That process also
// runs TestMain and the code around Run. If that code fails there, for example because it counts something over all
// seeds, Run also runs the seeds in this process. An assertion that holds for no seed at all and for each seed alone,
// such as an upper bound on a sum, needs -castaway.isolate=false.
//
// A seed in which virtual time stalls, usually because a mutex is held during a request, is repeated in real time.
func Run(t *testing.T, test func(t *testing.T, cluster *Cluster), options ...Option) {
	t.Helper()
	s := applyOptions(t, settings{seeds: seedtest.DefaultSeeds(100), faults: true, inProcess: true}, options)
	s.members = seedtest.Members(s.members)
	if err := new(s.config()).Validate(); err != nil {
		t.Fatalf("etcdtest: %v", err)
	}
	r := &runner{t: t, test: test, settings: s, call: identifyCall(t)}
	if ownTask != nil {
		if ownTask.Test == t.Name() && ownTask.Call == r.call && !ownTask.NoSeed {
			runChild(t, test, &s)
		}
		return
	}
	if *isolateFlag {
		r.runIsolated()
		if r.failure != nil {
			r.reportFailure()
			return
		}
	}
	if !*isolateFlag || r.needsSameProcess() {
		r.runInThisProcess()
	}
	r.summarize()
}

// calls holds the calls of Run by the tests that are running.
var calls sync.Map

// identifyCall returns the lines that lead to this call of Run, by which a child process recognizes it. Calls in a loop
// have the same lines, and over a map not even the same order, so the second of them fails the test.
func identifyCall(t *testing.T) (lines string) {
	t.Helper()
	for skip := 2; ; skip++ {
		_, file, line, ok := runtime.Caller(skip)
		if !ok {
			break
		}
		lines += fmt.Sprint(path.Base(file), ":", line, " ")
	}
	key := [2]any{t, lines}
	if _, repeated := calls.LoadOrStore(key, nil); repeated {
		t.Fatal("etcdtest: Run is called in a loop: give each call a subtest of its own, with t.Run")
	}
	t.Cleanup(func() { calls.Delete(key) })
	return lines
}

// runner is the state of one call of Run in the parent process.
type runner struct {
	t        *testing.T
	test     func(*testing.T, *Cluster)
	settings settings
	call     string
	// realTimeEnd is when the time for seeds in real time is over.
	realTimeEnd time.Time

	mu sync.Mutex
	// results holds the seeds that have not failed, and failure the lowest one that has.
	results []*result
	failure *result
}

func subtestName(seed uint64) string { return fmt.Sprint("seed=", seed) }

// runIsolated runs each seed in a child process, and then those that have stalled in real time.
func (r *runner) runIsolated() {
	r.t.Helper()
	queue := seedtest.NewQueue(r.t, r.settings.seeds)
	queue.RunSubtests(r.t, func(t *testing.T, seed uint64) {
		if r.isOutOfTime() {
			queue.StopAt(seed)
			t.Fatalf("etcdtest: seed %d and those after it were not tested: raise -timeout, or use fewer seeds", seed)
		}
		x := &result{task: task{Seed: seed}, outcome: stalled}
		if !r.alwaysStalls() {
			x = r.spawn(x.task, nil)
		}
		if x.isFailure() {
			queue.StopAt(seed)
		}
		r.add(x)
		endSubtest(t, x)
	})
	stalls := r.withOutcome(stalled)
	if r.failure != nil || len(stalls) == 0 {
		return
	}
	r.t.Logf("etcdtest: virtual time stalls, so %d of the seeds need real time. In seed %d, %s.",
		len(stalls), stalls[0].Seed, stalls[0].text)
	r.runInRealTime(stalls)
}

// isOutOfTime reports whether another seed would risk the timeout of go test, which would end all tests.
func (r *runner) isOutOfTime() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	deadline, ok := r.t.Deadline()
	return ok && slices.ContainsFunc(r.results, func(x *result) bool { return time.Until(deadline) < 2*x.elapsed })
}

// alwaysStalls reports whether the first seeds have all stalled, so that trying more in virtual time is a waste.
func (r *runner) alwaysStalls() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.results) >= 4 && !slices.ContainsFunc(r.results, func(x *result) bool { return x.outcome != stalled })
}

// realTimeWorkers returns how many seeds run in real time at once. They mostly wait.
func realTimeWorkers() int { return min(16*runtime.GOMAXPROCS(0), 64) }

// runInRealTime repeats seeds without a bubble. It starts a seed only if it can finish in time.
func (r *runner) runInRealTime(seeds []*result) {
	r.realTimeEnd = time.Now().Add(*realTimeFlag)
	if deadline, ok := r.t.Deadline(); ok && deadline.Add(-15*time.Second).Before(r.realTimeEnd) {
		r.realTimeEnd = deadline.Add(-15 * time.Second)
	}
	// A seed that is given less than a quarter of the time is unlikely to finish.
	needed := max(time.Until(r.realTimeEnd)/4, time.Second)
	var workers errgroup.Group
	workers.SetLimit(realTimeWorkers())
	for _, old := range seeds {
		workers.Go(func() error {
			r.mu.Lock()
			remaining := time.Until(r.realTimeEnd)
			skip := r.failure != nil || remaining < needed
			r.mu.Unlock()
			if skip {
				return nil
			}
			r.t.Run(subtestName(old.Seed)+"/real-time", func(t *testing.T) {
				x := r.spawn(task{Seed: old.Seed, RealTime: remaining}, nil)
				r.mu.Lock()
				needed = max(needed, 2*x.elapsed)
				r.results = slices.DeleteFunc(r.results, func(x *result) bool { return x == old })
				r.mu.Unlock()
				r.add(x)
				endSubtest(t, x)
			})
			return nil
		})
	}
	_ = workers.Wait() // they return no errors
}

// add records the result of a seed.
func (r *runner) add(x *result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case !x.isFailure():
		r.results = append(r.results, x)
	case r.failure == nil || x.Seed < r.failure.Seed:
		r.failure = x
	}
}

// endSubtest gives the subtest of a seed the status of its result. The output of a failure is left to reportFailure.
func endSubtest(t *testing.T, x *result) {
	if x.isFailure() {
		t.FailNow()
	}
	if testing.Verbose() {
		fmt.Fprint(t.Output(), x.output) //nolint:errcheck // a log
	}
	if x.outcome != passed {
		t.SkipNow()
	}
}

// withOutcome returns the results with the given outcome, in the order of their seeds.
func (r *runner) withOutcome(o outcome) []*result {
	list := slices.DeleteFunc(slices.Clone(r.results), func(x *result) bool { return x.outcome != o })
	slices.SortFunc(list, func(a, b *result) int { return cmp.Compare(a.Seed, b.Seed) })
	return list
}

// needsSameProcess reports whether the code around Run has failed in a child process, and logs that.
func (r *runner) needsSameProcess() bool {
	r.t.Helper()
	// A child that runs no seed finds out what would happen in this process.
	all := slices.Concat([]*result{r.spawn(task{NoSeed: true}, nil)}, r.results)
	i := slices.IndexFunc(all, func(x *result) bool { return x.failsAroundRun })
	switch {
	case i < 0:
		return false
	case !r.realTimeEnd.IsZero():
		r.t.Errorf("etcdtest: the code around Run must not depend on the seeds, which need processes of their own:\n%s",
			all[i].outsideOutput)
		return false
	}
	r.t.Log("etcdtest: the code around Run fails unless all seeds run in its process, so they do that too.")
	return true
}

// runInThisProcess runs the seeds without supervision.
func (r *runner) runInThisProcess() {
	r.results = nil
	queue := seedtest.NewQueue(r.t, r.settings.seeds)
	queue.RunSubtests(r.t, func(t *testing.T, seed uint64) {
		x, s := &result{task: task{Seed: seed}, outcome: untested}, r.settings
		t.Cleanup(func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.results = append(r.results, x)
			if t.Failed() {
				queue.StopAt(seed)
			}
		})
		s.seed = seed
		runInBubble(t, func(t *testing.T) {
			cluster := startCluster(t, &s, nil)
			ctx, cancel := context.WithCancel(context.Background())
			t.Cleanup(func() {
				cancel()
				if x.outcome, x.text = cluster.outcome(t.Skipped()); x.text != "" {
					t.Errorf("etcdtest: %s", x.text)
				}
				x.summary, x.had = cluster.sim.Summary(), cluster.seedFaults()
				cluster.finish(seedtest.Command(r.t.Name(), seedtest.SeedFlag(seed)))
			})
			go awaitHang(ctx, cluster, s.timeout, func(text string) { panic("etcdtest: " + t.Name() + ": " + text) })
			cluster.startInjecting(&s, func(f faults.Fault) { x.faults = append(x.faults, f) })
			callTest(t, r.test, cluster)
		})
	})
}
