package etcdtest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/etcdtest/internal/aim"
	"github.com/castaway-kv/castaway/etcdtest/internal/explore"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

var protocol = gotest.NewChild[task, record]("CASTAWAY_ETCDTEST")

// task tells a child process what to run. Flags select the seed's faults.
type task struct {
	// Call says which call of Run is meant; see gotest.IdentifyCall.
	Call string
	Seed uint64
	// Plan, unless it is nil, replaces the random faults, and Kinds their kinds.
	Plan  *aim.Plan
	Kinds *faults.Set
	// Schedules, unless it is empty, replaces the seed.
	Schedules []explore.Schedule
	// Excuses describe the failures that the test accepts. With showsAccepted, the parent reports them anyway.
	Excuses       []excuse
	showsAccepted bool
	// Describe records the steps of schedules, or the lines of more watches of a seed.
	Describe bool
	// ExpectsCrash is set if the seed has panicked or exited before.
	ExpectsCrash bool
	// Unwinds lets the goroutines of a crashed Process run their deferred calls.
	Unwinds bool
	// TracesOrigins records where each goroutine was started, which is slow.
	TracesOrigins bool
	// Timeout, unless it is 0, replaces the default of the option Timeout.
	Timeout time.Duration
	// RealTime, unless it is 0, is the time that the seed may take without a bubble.
	RealTime time.Duration
	// Save records the scenario even if the seed passes.
	Save bool
	// SaveAt, unless it is 0, is a time of the cluster at which to record the scenario, because a crash follows.
	SaveAt time.Duration
	// ExplainAfter, unless it is 0, is the number of steps after which to record the hazards, for the same reason.
	ExplainAfter int
}

// applyTask makes s the settings of one run.
func (s *settings) applyTask(t *task) {
	s.seed = t.Seed
	s.plan = t.Plan
	s.kinds = *cmp.Or(t.Kinds, &s.kinds)
	if s.timeout = cmp.Or(s.timeout, t.Timeout); s.timeout > 0 {
		s.timeout += t.Plan.MaxDelay().Round(time.Second)
	}
}

// isSchedule reports whether t belongs to Explore.
func (t *task) isSchedule() bool { return len(t.Schedules) > 0 }

// sendsAllSteps reports whether each step of a seed is worth a record of its own.
func (t *task) sendsAllSteps() bool { return t.ExpectsCrash || t.RealTime > 0 }

// record is a message to the parent. The child writes it at once, because it may crash at any time. Each field that
// is set replaces its earlier value, except that faults, steps, traces and failures add up.
type record struct {
	Stop    *stop    `json:",omitempty"`
	Failure *failure `json:",omitempty"`
	// FailureLine is a line of t.Error or t.Fatal. IsAroundRun is set if Run had already returned.
	FailureLine string `json:",omitempty"`
	IsAroundRun bool   `json:",omitempty"`
	// HasTestFailed is the result of t.Failed, which is the only trace that t.Fail leaves.
	HasTestFailed bool `json:",omitempty"`

	Fault             *seedtest.Fault `json:",omitempty"`
	Scenario          string          `json:",omitempty"`
	Result            *inject.Result  `json:",omitempty"`
	Step              *steps.Step     `json:",omitempty"`
	StepsUntilFailure steps.List      `json:",omitempty"`
	Trace             *explore.Trace  `json:",omitempty"`
	Aimed             *aim.Trace      `json:",omitempty"`
	Imitation         *imitation      `json:",omitempty"`
	DeadMutexWait     string          `json:",omitempty"`
	// Hazards are sent early in case there won't be a Result. Warnings are the hazards to mention if the run passes.
	Hazards, Warnings []steps.Hazard `json:",omitempty"`
	// LongLease describes a lease that is too long for a fault to outlast.
	LongLease *string `json:",omitempty"`
	// Frames has the lines that the steps of a failure may mention.
	Frames []goruntime.Frame `json:",omitempty"`
	// Stall says what has stopped virtual time.
	Stall *stall.Stall `json:",omitempty"`
}

// child runs the seed of a child process.
type child struct {
	*task
	cluster atomic.Pointer[Cluster]
	// virtualTime is the time of the simulation's last event. For schedules, it only grows with their progress.
	virtualTime atomic.Int64
	// seconds counts virtual time too, because the simulation has no events while all members are down.
	seconds atomic.Int64
	// faultsEnd is when the last fault so far ends, or else when the seed began.
	faultsEnd  atomic.Pointer[time.Time]
	markFailed func()
	// hasOuterFailed reports whether the test that has called Run has failed since that call.
	hasOuterFailed func() bool
	failures       *failureSender
	// failureBytes counts the lines of t.Error and t.Fatal.
	failureBytes atomic.Int64
	// finishing keeps abort from ending the process while the ending is being recorded.
	finishing sync.Mutex
	// ended is set once the ending is recorded, and returned once Run returns.
	ended, returned atomic.Bool
}

// runChild runs the task of this process.
func runChild(t *testing.T, test func(*testing.T, *Cluster), s *settings) {
	c := &child{task: protocol.Task, markFailed: sync.OnceFunc(func() { fmt.Print(failedMarker) })}
	c.failures = &failureSender{task: c.task}
	s.applyTask(c.task)
	c.faultsEnd.Store(new(time.Now()))
	seedRandomSources(t, c.Seed)

	hadFailed := t.Failed()
	c.hasOuterFailed = func() bool { return !hadFailed && t.Failed() }
	goruntime.DivertFailures(t, c.sendFailureLine)

	fmt.Print(beginMarker)
	t.Run(gotest.SubtestName(c.Seed), func(t *testing.T) {
		switch {
		case c.isSchedule():
			go c.watchClock()
			c.explore(t, test, s)
		case c.RealTime > 0:
			defer time.AfterFunc(c.RealTime, c.onRealTimeOver).Stop()
			go func() { c.abort(stuck, "the test does not end: "+stall.AwaitDeadlock()) }()
			t.Run("real-time", func(t *testing.T) { c.run(t, test, s) })
		default:
			go c.watchClock()
			goruntime.SeedBubbles(c.Seed)
			runInBubble(t, func(t *testing.T) {
				skipToStartDate()
				c.run(t, test, s)
			})
		}
	})
	c.returned.Store(true)
	if c.hasOuterFailed() { // for example in a goroutine, when the test's context ends
		protocol.Write(record{HasTestFailed: true})
	}
	fmt.Print(endMarker)
}

// onRealTimeOver aborts a seed in real time.
func (c *child) onRealTimeOver() {
	limit := fmt.Sprintf("%v of real time (-castaway.realtime)", c.RealTime.Round(time.Second))
	c.abort(unfinishedEnding(time.Since(*c.faultsEnd.Load())), describeHang(limit))
}

// unfinishedEnding returns the ending of a seed whose real time is over, given how long it has had no fault. Within
// a minute, the program may still be working or recovering.
func unfinishedEnding(withoutFaults time.Duration) ending {
	if withoutFaults < time.Minute {
		return stalled
	}
	return hung
}

// startSignalHandling starts the goroutines of os/signal. In a bubble, they would stop the clock.
var startSignalHandling = sync.OnceFunc(func() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	signal.Stop(signals)
})

// skipToStartDate advances a new bubble from the year 2000 to one after the real date. Otherwise time would seem to
// have gone back since a package variable has read the clock. The date is fixed, so that runs repeat.
func skipToStartDate() {
	time.Sleep(time.Until(time.Date(2036, time.January, 1, 0, 0, 0, 0, time.UTC)))
}

// runInBubble is like synctest.Test, but abandons the goroutines that are still blocked when test has ended.
func runInBubble(t *testing.T, test func(*testing.T)) {
	startSignalHandling()
	goruntime.AbandonMutexes()

	var ended atomic.Bool
	defer func() {
		if ended.Load() {
			_ = recover() // synctest.Test panics if goroutines remain
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { ended.Store(true) })
		test(t)
	})
}

// run runs test with a new cluster. It leaves the cluster running, because many libraries panic or spin if their client
// is closed under them.
func (c *child) run(t *testing.T, test func(*testing.T, *Cluster), s *settings) {
	protocol.Write(record{Stop: &stop{Ending: running}})

	// The simulation outlives the test, and must then leave t alone. Its lock guards isRunning.
	isRunning := true
	sendFailure := sync.OnceFunc(c.sendFailure)
	onEvent := func(e *trace.Event) {
		isNewInstant := c.virtualTime.Swap(int64(e.Time)) != int64(e.Time)
		// Virtual time has moved, so the test has printed all messages of the instant in which it failed.
		if cluster := c.cluster.Load(); isNewInstant && isRunning && cluster != nil && cluster.hasFailed() {
			sendFailure()
		}
		if e.Kind == trace.PropertyViolated { // in case the program crashes because of it
			text := fmt.Sprintf("%v: %v", simserver.ErrBug, e.Err)
			protocol.Write(record{Failure: &failure{Kind: castawayBug, Text: text}})
		}
	}
	onFault := func(f seedtest.Fault, length time.Duration) {
		c.faultsEnd.Store(new(time.Now().Add(length)))
		c.failures.send(record{Fault: &f})
	}
	cluster := startCluster(t, s, inject.Config{
		Length:  c.RealTime / 2, // leaves time without faults, in which a hang shows
		OnEvent: onEvent, OnFault: onFault,
	})
	cluster.imitation = &imitationLog{}
	c.supervise(cluster)
	c.startRecording(cluster)
	cluster.imitation.watchesSessions.Store(s.keepsSessions)
	cluster.expectsPanic = c.ExpectsCrash
	defer func() {
		if c.hasOuterFailed() { // a helper may have got the t of the wrong test
			t.Fail()
		}
		if t.Failed() {
			cluster.examineDead() // before the end of the test's context stops those goroutines
		}
	}()

	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(func() { // after those of the test
		cancel()
		c.finish(completed, "")
		cluster.sim.Locked(func() { isRunning = false })
		cluster.sim.Recorder().Supervise(func() bool { return true }, nil)
	})
	// In real time, runChild enforces the limit instead.
	if c.RealTime == 0 {
		go c.countSeconds(ctx)
		go awaitHang(ctx, cluster, s.timeout, func(text string) {
			cluster.examineDead()
			c.abort(hung, text)
		})
	}
	callTest(t, test, cluster)
}

// countSeconds advances c.seconds until ctx ends.
func (c *child) countSeconds(ctx context.Context) {
	const offset = 11 * time.Nanosecond // avoids the instants of the program's timers
	for ctx.Err() == nil {
		time.Sleep(time.Second + offset)
		c.seconds.Add(1)
	}
}

// explore runs the schedules, until one does not pass.
func (c *child) explore(t *testing.T, test func(*testing.T, *Cluster), s *settings) {
	config := explore.Config{Progress: &c.virtualTime, IsRecorded: c.Describe}
	for _, config.Schedule = range c.Schedules {
		c.ended.Store(false)
		protocol.Write(record{Stop: &stop{Ending: running}})
		fmt.Print(scheduleMarker)

		var hasPassed bool
		runInBubble(t, func(t *testing.T) {
			cluster := startExploration(t, s, config, c.abort)
			c.supervise(cluster)
			if c.Describe {
				cluster.recorder().Supervise(cluster.hasFailed, newStepSender(true))
				cluster.recorder().InspectAfter(c.ExplainAfter, sendHazards)
			}
			t.Cleanup(func() {
				trace := cluster.stopExploration()
				protocol.Write(record{Trace: &trace})
				hasPassed = c.finish(completed, "")
			})
			callTest(t, test, cluster)
		})
		if !hasPassed || c.hasOuterFailed() {
			return
		}
	}
}

// supervise makes a new cluster the current one.
func (c *child) supervise(cluster *Cluster) {
	cluster.abort = c.abort
	cluster.failures = c.failures
	if c.Unwinds || c.RealTime > 0 { // in real time, nothing would notice a stall
		cluster.unwind()
	}
	c.cluster.Store(cluster)
}

// callTest calls test. Its name identifies the test's goroutine in a stack trace.
//
//go:noinline
func callTest(t *testing.T, test func(*testing.T, *Cluster), cluster *Cluster) {
	cluster.isInRun.Store(true)
	defer cluster.isInRun.Store(false)
	test(t, cluster)
}

// finish records why the run stopped, unless that is already known. It must not block on anything in the bubble.
func (c *child) finish(e ending, text string) (hasPassed bool) {
	c.finishing.Lock()
	defer c.finishing.Unlock()
	if c.ended.Load() {
		return false
	}
	// Set last: once it is set, the watchdog may end the process within moments.
	defer c.ended.Store(true)

	r := record{Stop: &stop{e, text}}
	cluster := c.cluster.Load()
	if cluster == nil { // the run ended while its cluster was being started
		protocol.Write(r)
		return false
	}

	r.Result = new(cluster.result())
	r.HasTestFailed = cluster.t.Failed()
	r.Aimed = cluster.aimTrace()
	r.LongLease = cluster.longLease.Load()
	if r.Result.Verdict == seedtest.Bug {
		protocol.Write(record{Failure: &failure{Kind: castawayBug, Text: r.Result.Reason}})
	}
	if cluster.hasFailed() {
		c.markFailed()
	}
	hasFailed := cluster.hasFailed() || e == hung || e == stuck
	c.examineMutexes(&r, hasFailed)

	hasPassed = r.Stop.Ending == completed && r.Failure == nil && r.Result.Verdict == seedtest.Passed
	needsReport := c.Save || hasFailed || r.Failure != nil || r.Result.Verdict.IsFailure()
	isClockReadable := e == completed || e == hung // otherwise, the caller might be outside the bubble
	if recorder := cluster.recorder(); recorder != nil && isClockReadable && (needsReport || c.Describe) {
		r.Result.FindHazards(recorder.Record())
	}
	if hasPassed {
		r.Warnings = cluster.hazardWarnings()
	}
	if cluster.sim != nil && needsReport {
		r.Scenario = scenarioOf(cluster)
		r.Result.Steps = cluster.sim.Recorder().Steps(r.Result.Hazards...)
		r.Frames = stall.SeenFrames()
	}
	protocol.Write(r)
	return hasPassed
}

// scenarioOf returns the run so far, or "" after an error, because a report can do without it.
func scenarioOf(cluster *Cluster) string {
	var text strings.Builder
	if cluster.sim.WriteScenario(&text) != nil {
		return ""
	}
	return text.String()
}

// abort ends the process because the test will never return. If the test has returned after all, only goroutines that
// it has leaked are stuck, and its ending stands.
func (c *child) abort(e ending, text string) {
	if c.returned.Load() {
		return
	}
	c.finish(e, text)
	fmt.Print(endMarker)
	os.Exit(abortStatus)
}

// abortStatus is the exit status after abort.
const abortStatus = 3

// watchClock aborts the seed if virtual time stops.
func (c *child) watchClock() {
	// The units differ, but Await only looks for a change. Both counters only grow, so the sum changes if either does.
	progress := func() int64 { return c.virtualTime.Load() + c.seconds.Load() }
	s, _ := stall.Await(context.Background(), progress, c.ended.Load)
	cluster := c.cluster.Load()
	mayBeHeldByDead := s.Cause == goruntime.Mutex && cluster != nil && cluster.hasDeadProcess()
	if !c.ended.Load() {
		protocol.Write(record{Stall: &s})
	}

	switch {
	case s.IsCrawling:
		c.abort(undecided, s.Text)
	case s.Cause == goruntime.Busy:
		c.abort(stuck, "the test does not end: "+s.Text)
	case mayBeHeldByDead && !c.Unwinds:
		c.abort(stalledByDead, s.Text)
	case s.IsDeadlock && !mayBeHeldByDead && c.isSchedule(): // a seed is repeated in real time instead
		c.abort(stuck, "deadlock: "+s.Text)
	default:
		c.abort(stalled, s.Text)
	}
}

// Without the option Timeout, a test hangs if it takes more than maxIdleTime, or more than maxBusyTime and
// maxBusyRequests. Either takes some seconds of real time.
const (
	maxIdleTime     = 25 * time.Hour
	maxBusyTime     = time.Hour
	maxBusyRequests = 50_000
)

// awaitHang calls onHang if the test takes too much virtual time, unless ctx ends first. A timeout of 0 selects the
// default limits.
func awaitHang(ctx context.Context, cluster *Cluster, timeout time.Duration, onHang func(text string)) {
	step := maxBusyTime
	if timeout > 0 {
		step = timeout
	}

	for elapsed := step; ; elapsed += step {
		select {
		case <-ctx.Done():
			return
		case <-time.After(step):
		}
		hasDeadlock := slices.ContainsFunc(goruntime.MutexWaits(), isLongCycle)
		if timeout > 0 || elapsed >= maxIdleTime || hasDeadlock || cluster.sim.Summary().Requests > maxBusyRequests {
			onHang(describeHang(fmt.Sprintf("%v of virtual time (etcdtest.Timeout)", elapsed)))
			return
		}
	}
}

// describeHang says where the test waits after the given limit.
func describeHang(limit string) string {
	return "the test did not end within " + limit + ". It waits at\n    " +
		strings.Join(stall.Waiting("github.com/castaway-kv/castaway/etcdtest.callTest"), "\n    ")
}
