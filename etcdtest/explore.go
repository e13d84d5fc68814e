package etcdtest

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/etcdtest/explore"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

var (
	schedulesFlag = flag.Uint("castaway.schedules", 0, "etcdtest: explore at most `n` schedules")
	scheduleFlag  explore.Schedule
)

func init() {
	flag.Var(&scheduleFlag, "castaway.schedule", "etcdtest: explore only this `schedule`, from a report")
}

// Explore calls test once for each schedule: each order in which etcd can serve the requests of its clients and deliver
// their watch events, with each fault at each place. It begins with the schedules that depart least from the order in
// which every client runs until it blocks, and reports the first that fails. See [the guide].
//
// By default, a schedule has at most one fault (a timeout, an expired lease or a compaction) and one stall of
// three seconds, and the search ends after 10,000 schedules. MaxFaults, MaxStall, MaxSchedules and Without change that.
// A pass says how far the search has come, and warns unless it is complete. The options Seeds, Members, Faults,
// TokenTTL and Scenario have no effect, and the cluster's methods Do, AddUser, Hash and Scenario fail.
//
// Time passes only while every client waits, and requests take none. A timeout comes either at once, as when a
// connection breaks, or at the request's deadline. Requests about users and maintenance end the test without a verdict.
//
// The test must be deterministic, and end by itself. Explore fails without a verdict if it finds that it is not, if
// virtual time stalls because a mutex is held during a request, or if there is only one schedule. As with Run, the test
// runs in other processes, but each of them runs many schedules unless the test has global state.
//
// [the guide]: https://github.com/castaway-kv/castaway/blob/main/docs/test/every-schedule.md
func Explore(t *testing.T, test func(t *testing.T, cluster *Cluster), options ...Option) {
	t.Helper()
	s := applyOptions(t, settings{maxFaults: 1, maxStall: 3 * time.Second}, options)
	r := &runner{t: t, test: test, settings: s, call: gotest.IdentifyCall(t)}
	if r.serveParent() {
		return
	}

	e := &explorer{runner: r, plan: gotest.ReadPlan(t, 0)}
	if *isolateFlag {
		e.chooseBatchSize()
		// The search also ends if the test does not get as far as Explore in a child process.
		if !e.search(gotest.Workers(), e.runInChild) && (t.Failed() || e.failuresAroundRun == nil) {
			return
		}
	}
	if !*isolateFlag || r.needsSameProcess(e.failuresAroundRun) {
		e.maxBatch = maxBatch
		if !e.search(1, e.runInThisProcess) {
			return
		}
	}
	e.conclude()
}

// explorer is the state of one call of Explore in the parent process.
type explorer struct {
	*runner
	plan      seedtest.Plan
	schedules *explore.Search
	// maxBatch is the greatest number of schedules for one process.
	maxBatch          int
	failuresAroundRun []*result
}

// maxBatch limits the memory of the goroutines that the schedules of one process leave behind.
const maxBatch = 250

// The default limits on the number of schedules, without and with a time budget.
const defaultSchedules, maxSchedulesInBudget = 10_000, 1_000_000

// limit returns the greatest number of schedules.
func (e *explorer) limit() int {
	own := cmp.Or(e.settings.maxSchedules, gotest.DefaultSeeds(defaultSchedules))
	if e.plan.Budget > 0 {
		own = maxSchedulesInBudget
	}
	return cmp.Or(int(*schedulesFlag), own) //nolint:gosec // a count
}

// chooseBatchSize finds out whether a schedule leaves something behind that changes the next one in its process.
func (e *explorer) chooseBatchSize() {
	e.t.Helper()
	e.maxBatch = maxBatch
	x := e.runInChild([]explore.Schedule{{}, {}})
	isRepeated := len(x.traces) == 2 && slices.Equal(x.traces[0].Forks, x.traces[1].Forks)
	if len(x.traces) > 0 && !isRepeated {
		e.maxBatch = 1
		e.t.Log("etcdtest: a second run in the same process differs, so each schedule needs its own. That is slower.")
	}
}

// search runs schedules until there are no more, or the time is over. It returns false if it has already reported
// the result (that of a schedule that does not pass, or of the only one that the flags select), or can't run any.
func (e *explorer) search(workers int, run func([]explore.Schedule) *result) bool {
	e.t.Helper()
	if gotest.IsSet("castaway.schedule") {
		if x := run([]explore.Schedule{scheduleFlag}); e.hasBegun(x) {
			e.reportReplay(x)
		}
		return false
	}

	s := &explore.Search{
		Limit: e.limit(), Shard: e.plan.Shard, Shards: e.plan.Shards, NoReduction: e.settings.noReduction,
	}
	e.schedules = s
	began, reported := time.Now(), time.Now()
	for size := 1; ; {
		batches := slices.Collect(slices.Chunk(s.Next(workers*size), size))
		if len(batches) == 0 {
			return true
		}
		roundBegan := time.Now()
		if !e.runRound(batches, run) {
			return false
		}

		// A round should take about a second: longer than the start of a process, and shorter than any budget.
		elapsed := time.Since(roundBegan)
		size = min(1+int(float64(len(batches[0]))/max(elapsed.Seconds(), 1e-3)), e.maxBatch)
		if e.plan.Budget > 0 && time.Since(began) >= e.plan.Budget {
			return true
		}
		if deadline, ok := e.t.Deadline(); ok && time.Until(deadline) < 3*elapsed && !s.IsComplete() {
			e.t.Fatal("etcdtest: raise -timeout, or use fewer schedules. So far: " + e.formatPass())
		}
		if time.Since(reported) >= 10*time.Second {
			reported = time.Now()
			gotest.Announce(e.t, "etcdtest: so far: "+e.formatPass())
		}
	}
}

// runRound runs batches at once, and adds their traces to the search in order. Its result is that of search.
func (e *explorer) runRound(batches [][]explore.Schedule, run func([]explore.Schedule) *result) bool {
	e.t.Helper()
	results := make([]*result, len(batches))
	var workers sync.WaitGroup
	for i, batch := range batches {
		workers.Go(func() { results[i] = run(batch) })
	}
	workers.Wait()

	for i, x := range results {
		for _, trace := range x.traces {
			e.schedules.Add(trace)
		}

		if !e.hasBegun(x) {
			return false
		}
		if x.Verdict != seedtest.Passed {
			e.reportSchedule(fmt.Sprint("schedule ", e.schedules.Finished+1), batches[i][len(x.traces)], x)
			return false
		}
		if len(x.traces) < len(batches[i]) {
			break // goroutines that a schedule has left behind have stalled the process
		}
	}
	return true
}

// hasBegun reports whether a process has got as far as its schedules, and notes if the code around Explore has failed.
func (e *explorer) hasBegun(x *result) bool {
	if x.failsAroundRun {
		e.failuresAroundRun = []*result{x}
	}
	return !x.failsAroundRun || x.ending != unreached
}

func (e *explorer) runInChild(batch []explore.Schedule) *result {
	return e.spawn(task{Schedules: batch}, nil)
}

// runInThisProcess runs schedules without supervision.
func (e *explorer) runInThisProcess(batch []explore.Schedule) *result {
	x := &result{}
	e.t.Run("schedules", func(t *testing.T) {
		for _, schedule := range batch {
			abort := func(_ ending, text string) {
				panic(fmt.Sprintf("etcdtest: %s, with -castaway.schedule=%v: %s", e.t.Name(), schedule, text))
			}
			runInBubble(t, func(t *testing.T) {
				config := explore.Config{Schedule: schedule, Progress: new(atomic.Int64)}
				cluster := startExploration(t, &e.settings, config, abort)
				t.Cleanup(func() {
					trace := cluster.stopExploration()
					cluster.closeClients() // this process may run any number of schedules
					x.Result = cluster.result()
					if x.Verdict == seedtest.Passed {
						x.traces = append(x.traces, trace)
					}
				})
				callTest(t, e.test, cluster)
			})
			if x.Verdict != seedtest.Passed {
				return
			}
		}
	})
	return x
}

// startExploration returns a cluster that follows a schedule. abort is called if the test can't end normally.
func startExploration(t *testing.T, s *settings, config explore.Config, abort func(ending, string)) *Cluster {
	seedRandomSources(t, 0)
	c := newCluster(t)

	config.Bounds, config.Endpoint = s.bounds(), c.memberURL(1)
	config.Abort = func(reason string) { abort(undecided, reason) }
	c.exploration = explore.Start(config)

	limit := cmp.Or(s.timeout, maxIdleTime)
	time.AfterFunc(limit, func() { abort(hung, describeHang(limit.String()+" of virtual time (etcdtest.Timeout)")) })
	return c
}

// stopExploration ends the schedule.
func (c *Cluster) stopExploration() explore.Trace {
	clusters.Delete(c.domain)
	return c.exploration.Stop()
}
