package etcdtest

import (
	"cmp"
	"flag"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/explore"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

var (
	maxSchedulesFlag = flag.Uint("castaway.max-schedules", 0,
		"etcdtest: stop Explore after trying `n` schedules (default: set by the test)")
	scheduleFlag explore.Schedule
)

func init() {
	flag.Var(&scheduleFlag, "castaway.schedule",
		"etcdtest: make Explore run only this `schedule`; copy the value from a failure report")
}

// Explore calls test once for each schedule. A schedule is one possible order of the clients' requests and watch
// events, together with any faults that occur along the way. Use Explore for short tests of locks, elections, queues,
// and retries, and use [Run] for longer ones. See [the guide].
//
// In the first schedule, there are no faults and each client runs until it blocks. Explore then tries the schedules
// that deviate least from that order, so it finds simple failures first. After a failure, it continues for a while and
// reports each distinct failure it finds.
//
// By default, a schedule contains at most one fault and one delay of up to three seconds, and the search stops after
// 10,000 schedules. Use [MaxFaults], [MaxDelay], [MaxSchedules], [With], and [Without] to change these bounds. If the
// search stops before trying every schedule and hasn't found a failure, the test passes with a warning.
//
// The test function must be deterministic and must finish by itself. If it often behaves differently in the same
// schedule, waits for real I/O, or has only one schedule, Explore fails the test without reaching a verdict on the
// program.
//
// Explore differs from Run in these ways:
//   - The Seeds, Members, RandomFaults, AuthTokenTTL, and Scenario options have no effect.
//   - Calling the cluster's Do, AddUser, Hash, or Scenario method fails the test.
//   - User management requests and most maintenance requests end the test without a verdict.
//   - A request takes one microsecond of virtual time. Beyond that, time passes only while every client is waiting.
//   - Many schedules share one child process unless Explore detects global state, so create all state inside test.
//
// [the guide]: https://github.com/castaway-kv/castaway/blob/main/docs/test/every-schedule.md
func Explore(t *testing.T, test func(t *testing.T, cluster *Cluster), options ...Option) {
	t.Helper()
	s := applyOptions(t, settings{maxFaults: 1, maxDelay: 3 * time.Second}, options)
	r := &runner{t: t, test: test, settings: s, call: gotest.IdentifyCall(t)}
	if r.serveParent() {
		return
	}
	r.reserveReportTime()

	e := &explorer{runner: r, plan: gotest.ReadPlan(t, 0)}
	if *isolateFlag {
		var isOver bool
		r.searchWithRebuild(func() {
			t.Helper()
			e = &explorer{runner: r, plan: e.plan}
			e.chooseBatchSize()
			isOver = !r.needsRebuild.Load() && e.search(gotest.Workers(), e.runInChild)
		})
		if !isOver {
			return
		}
	} else {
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
	maxBatch int
	// usualTrace is that of the default schedule, if two runs in one process have agreed on it. repeated counts the
	// schedules that have diverged and were run again.
	usualTrace *explore.Trace
	repeated   int
	// firstRun is a run of the default schedule that has not passed, or nil.
	firstRun *result

	// failures holds the schedules that have not passed. The search ends at the first without a verdict.
	failures []*result
	// warning is the first of any schedule.
	warning string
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
	return cmp.Or(int(*maxSchedulesFlag), own)
}

// attempts is how often a schedule is tried if its runs differ. On a busy machine, Go sometimes preempts a goroutine,
// which changes the order in which a correct program draws random numbers, for example.
const attempts = 4

// chooseBatchSize finds out whether a schedule leaves something behind that changes the next one in its process.
func (e *explorer) chooseBatchSize() {
	e.t.Helper()
	e.maxBatch = maxBatch
	e.firstRun = nil
	for range attempts {
		x := e.runInChild([]explore.Schedule{{}, {}})
		if e.stopsForRebuild(x) || len(x.traces) == 0 {
			e.firstRun = x
			return
		}
		if len(x.traces) == 2 && slices.Equal(x.traces[0].Forks, x.traces[1].Forks) {
			e.usualTrace = &x.traces[0]
			return
		}
	}

	e.maxBatch = 1
	e.t.Log("etcdtest: the test behaves differently when it runs twice in one process, " +
		"so each schedule will use its own process, which is slower.")
}

// usual returns the trace of a schedule in the usual order of goroutines, given that of one run, or else a further run
// that has not passed. A program that often differs from that order still gets no verdict.
func (e *explorer) usual(schedule explore.Schedule, trace explore.Trace) (_ explore.Trace, failure *result) {
	switch {
	case e.usualTrace == nil:
	case len(schedule.Deviations) == 0 && !slices.Equal(trace.Forks, e.usualTrace.Forks):
		trace = *e.usualTrace
		trace.Caveats |= explore.Scheduler
	case trace.HasDiverged && e.repeated <= attempts+e.schedules.Finished/100:
		e.repeated++
		x := e.runInChild(slices.Repeat([]explore.Schedule{schedule}, attempts))
		if x.Verdict != seedtest.Passed {
			return trace, x
		}
		if i := slices.IndexFunc(x.traces, func(t explore.Trace) bool { return !t.HasDiverged }); i >= 0 {
			trace = x.traces[i]
			trace.Caveats |= explore.Scheduler
		}
	}
	return trace, nil
}

// search runs schedules until there are no more, or the time is over. It returns false if it has already reported
// the result (that of a schedule that does not pass, or of the only one that the flags select), or can't run any.
func (e *explorer) search(workers int, run func([]explore.Schedule) *result) bool {
	e.t.Helper()
	if gotest.IsSet("castaway.schedule") {
		if x := run([]explore.Schedule{scheduleFlag}); !e.stopsForRebuild(x) {
			e.reportReplay(x)
		}
		return false
	}

	s := &explore.Search{
		Limit: e.limit(), Shard: e.plan.Shard, Shards: e.plan.Shards, NoReduction: e.settings.noReduction,
	}
	e.schedules = s
	isOver := e.runRounds(workers, run)
	if len(e.failures) > 0 {
		e.reportFailures()
		return false
	}
	return isOver
}

// runRounds runs the schedules of the search. It returns false if that can't continue.
func (e *explorer) runRounds(workers int, run func([]explore.Schedule) *result) bool {
	e.t.Helper()
	s := e.schedules
	began, reported := time.Now(), time.Now()
	for size := 1; ; {
		batches := slices.Collect(slices.Chunk(s.Next(workers*size), size))
		isLate := len(e.failures) > 0 && time.Since(e.firstFailure) > e.furtherTime()
		if len(batches) == 0 || isLate {
			return true
		}
		roundBegan := time.Now()
		if !e.runRound(batches, run) {
			return false
		}

		// A round should take about a second: longer than the start of a process, and shorter than any budget.
		elapsed := time.Since(roundBegan)
		size = min(1+int(float64(len(batches[0]))/max(elapsed.Seconds(), 1e-3)), e.maxBatch)
		if len(e.failures) > 0 {
			size = min(size, 20) // each failure discards the rest of its round
			continue
		}

		if e.plan.Budget > 0 && time.Since(began) >= e.plan.Budget {
			return true
		}
		if deadline, ok := e.t.Deadline(); ok && time.Until(deadline) < 3*elapsed && !s.IsComplete() {
			e.t.Fatal("etcdtest: ran out of time: raise -timeout or use fewer schedules. So far: " + e.formatPass())
		}
		if time.Since(reported) >= 10*time.Second {
			reported = time.Now()
			gotest.Announce(e.t, "etcdtest: so far: "+e.formatPass())
		}
	}
}

// runRound runs batches at once, and adds their traces to the search in order. Its result is that of runRounds.
func (e *explorer) runRound(batches [][]explore.Schedule, run func([]explore.Schedule) *result) bool {
	e.t.Helper()
	results := make([]*result, len(batches))
	var workers sync.WaitGroup
	for i, batch := range batches {
		workers.Go(func() { results[i] = run(batch) })
	}
	workers.Wait()

	// The search ends at a batch that was cut off, which must not hide a failure in a later one.
	if slices.ContainsFunc(results, func(x *result) bool { return x.isInterruptedBy(cutOff) }) {
		if i := slices.IndexFunc(results, func(x *result) bool { return x.Verdict.IsFailure() }); i >= 0 {
			e.addFailure(batches[i][len(results[i].traces)], results[i])
			return false
		}
	}

	for i, x := range results {
		e.warning = cmp.Or(e.warning, x.Warning)
		for j, trace := range x.traces {
			trace, failure := e.usual(batches[i][j], trace)
			if failure != nil {
				return e.addFailure(batches[i][j], failure)
			}
			e.schedules.Add(trace)
		}

		if x.stall.Cause == goruntime.Mutex && len(x.traces) > 0 && !e.mayRebuild {
			e.maxBatch = 1 // an earlier schedule of the batch may have left a global mutex locked
			break
		}
		if x.Verdict != seedtest.Passed {
			return e.addFailure(batches[i][len(x.traces)], x)
		}
		if len(x.traces) < len(batches[i]) {
			break // goroutines that a schedule has left behind have stalled the process
		}
	}
	return true
}

// After its first failure, a search runs as many schedules again, and minFurtherSchedules more. Each failure costs a
// process, so it ends at maxFailures.
const minFurtherSchedules, maxFailures = 1000, 50

// addFailure records that the next schedule of the search has not passed, and reports whether the search continues.
func (e *explorer) addFailure(schedule explore.Schedule, x *result) bool {
	if len(e.failures) == 0 && e.stopsForRebuild(x) { // a failure is reported first
		return false
	}

	s := e.schedules
	s.Add(x.failedTrace.AfterFailure())
	x.schedule = schedule
	x.scheduleNumber = s.Finished
	e.failures = append(e.failures, x)
	if len(e.failures) == 1 {
		s.Limit = min(s.Limit, 2*s.Finished+minFurtherSchedules)
		e.firstFailure = time.Now()
	}

	return x.Verdict == seedtest.Failed && *isolateFlag && len(e.failures) < maxFailures
}

func (e *explorer) runInChild(batch []explore.Schedule) *result {
	x := e.spawn(task{Schedules: batch}, nil)
	if x.isInterruptedBy(cutOff) && len(batch[0].Deviations) == 0 && e.firstRun != nil {
		return e.firstRun // which has the output of the test
	}
	return x
}

// runInThisProcess runs schedules without child processes.
func (e *explorer) runInThisProcess(batch []explore.Schedule) *result {
	defer explore.UseOneThread()()
	x := &result{}
	e.t.Run("schedules", func(t *testing.T) {
		text := runOrAbandon(func(abandon func(string)) {
			for _, schedule := range batch {
				config := explore.Config{Schedule: schedule, Progress: new(atomic.Int64)}
				runInBubble(t, func(t *testing.T) { e.runScheduleHere(t, config, x, abandon) })
				if x.Verdict != seedtest.Passed {
					return
				}
			}
		})
		if text != "" {
			x.traces = x.traces[:min(len(x.traces), len(batch)-1)] // the last may have stalled after its end
			x.Raise(seedtest.Undecided, text)
		}
	})
	return x
}

// runScheduleHere adds the result of a schedule to x.
func (e *explorer) runScheduleHere(t *testing.T, config explore.Config, x *result, abandon func(string)) {
	cluster := startExploration(t, &e.settings, config, func(_ ending, text string) { abandon(text) })
	t.Cleanup(func() {
		trace := cluster.stopExploration()
		cluster.closeClients() // this process may run any number of schedules
		x.Result = cluster.result()
		if x.Verdict == seedtest.Passed {
			x.traces = append(x.traces, trace)
		}
	})
	callTest(t, e.test, cluster)
}

// startExploration returns a cluster that follows a schedule. abort is called if the test can't end normally.
func startExploration(t *testing.T, s *settings, config explore.Config, abort func(ending, string)) *Cluster {
	c := newCluster(t)

	c.hasUsedRandom = resetRandomSources(t)
	config.Bounds = s.bounds()
	config.Endpoint = c.memberURL(1)
	config.Abort = func(reason string) { abort(undecided, reason) }
	c.exploration = explore.Start(config)

	limit := cmp.Or(s.timeout, maxIdleTime)
	time.AfterFunc(limit, func() { abort(hung, describeHang(limit.String()+" of virtual time (etcdtest.Timeout)")) })
	return c
}

// stopExploration ends the schedule.
func (c *Cluster) stopExploration() explore.Trace {
	clusters.Delete(c.domain)
	trace := c.exploration.Stop()
	if !trace.HasRetried && c.hasUsedRandom() {
		trace.Caveats |= explore.RandomNumbers
	}
	return trace
}
