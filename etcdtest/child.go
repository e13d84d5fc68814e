package etcdtest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// taskEnv is the environment variable with the task of a child process, in JSON.
const taskEnv = "CASTAWAY_ETCDTEST_TASK"

// task tells a child process what to run. Flags select the seed's faults.
type task struct {
	// Test is the name of the test, and Call says which of its calls of Run is meant; see identifyCall.
	Test string
	Call string
	Seed uint64
	// NoSeed makes Run return at once.
	NoSeed bool
	// Timeout, unless it is 0, replaces the default of the option Timeout.
	Timeout time.Duration
	// RealTime, unless it is 0, is the time that the seed may take without a bubble.
	RealTime time.Duration
	// Dir is where the child writes recordsFile and, after a failure or with Save, scenarioFile.
	Dir  string
	Save bool
}

const recordsFile, scenarioFile = "records", "scenario"

// ownTask is the task of this process, or nil if it is not a child. Processes that it starts don't inherit it.
var ownTask = func() (t *task) {
	_ = json.Unmarshal([]byte(os.Getenv(taskEnv)), &t) // fails if the variable is not set
	_ = os.Unsetenv(taskEnv)
	return t
}()

// outcome is how a seed has ended.
type outcome string

const (
	// unreached means that the child has ended before the call of Run.
	unreached outcome = ""
	// crashed is a seed that has begun and not ended. The child's output says why.
	crashed outcome = "crashed"
	passed  outcome = "passed"
	// unstarted is a seed for which there is no process.
	unstarted outcome = "unstarted"
	// untested is a seed that was skipped, or in which no client has sent a request.
	untested outcome = "untested"
	// stalled is a seed that needs real time, or more of it.
	stalled     outcome = "stalled"
	failed      outcome = "failed"
	castawayBug outcome = "bug"
	// hung is a seed that takes too much time, and stuck one with a busy loop or a deadlock.
	hung  outcome = "hung"
	stuck outcome = "stuck"
)

// record is a line of recordsFile. The child writes it at once, because it may crash at any time. Each field that is
// set replaces its earlier value, except that faults add up.
type record struct {
	Outcome   outcome            `json:",omitempty"`
	Text      string             `json:",omitempty"`
	Fault     *faults.Fault      `json:",omitempty"`
	Narrative string             `json:",omitempty"`
	Summary   *simserver.Summary `json:",omitempty"`
	// Had comes with Summary.
	Had seedFaults `json:",omitzero"`
}

// The child prints these lines before and after the seed, and soon after the test has failed. They let the parent find
// the seed's output, and the message of its first failure.
const (
	beginMarker  = "=== etcdtest: begin\n"
	failedMarker = "=== etcdtest: failed\n"
	endMarker    = "=== etcdtest: end\n"
)

// child runs the seed of a child process.
type child struct {
	*task
	records *os.File
	cluster atomic.Pointer[Cluster]
	// virtualTime is the time of the simulation's last event.
	virtualTime atomic.Int64
	// faultsEnd is when the last fault so far ends, or else when the seed began.
	faultsEnd  atomic.Pointer[time.Time]
	markFailed func()
	// ended is set once the outcome is recorded, and returned once Run returns.
	ended, returned atomic.Bool
}

// runChild runs ownTask.
func runChild(t *testing.T, test func(*testing.T, *Cluster), s *settings) {
	records, err := os.Create(filepath.Join(ownTask.Dir, recordsFile))
	if err != nil {
		t.Fatal(err)
	}
	c := &child{task: ownTask, records: records, markFailed: sync.OnceFunc(func() { fmt.Print(failedMarker) })}
	s.seed, s.timeout = c.Seed, cmp.Or(s.timeout, c.Timeout)
	c.faultsEnd.Store(new(time.Now()))
	seedRandomSources(t, c.Seed)
	c.write(record{Outcome: crashed})
	fmt.Print(beginMarker)
	t.Run(subtestName(c.Seed), func(t *testing.T) {
		if c.RealTime > 0 {
			defer time.AfterFunc(c.RealTime, c.onRealTimeOver).Stop()
			go func() { c.abort(stuck, "the test does not end: "+stall.AwaitDeadlock()) }()
			t.Run("real-time", func(t *testing.T) { c.run(t, test, s) })
		} else {
			go c.watchClock()
			runInBubble(t, func(t *testing.T) { c.run(t, test, s) })
		}
	})
	c.returned.Store(true)
	fmt.Print(endMarker)
}

// onRealTimeOver aborts a seed in real time.
func (c *child) onRealTimeOver() {
	limit := fmt.Sprintf("%v of real time (-castaway.realtime)", c.RealTime.Round(time.Second))
	c.abort(unfinishedOutcome(time.Since(*c.faultsEnd.Load())), describeHang(limit))
}

// unfinishedOutcome returns the outcome of a seed whose real time is over, given how long it has had no fault. Within
// a minute, the program may still be working or recovering.
func unfinishedOutcome(withoutFaults time.Duration) outcome {
	if withoutFaults < time.Minute {
		return stalled
	}
	return hung
}

// seedRandomSources makes math/rand and crypto/rand depend on the seed. math/rand/v2 can't be seeded.
func seedRandomSources(t *testing.T, seed uint64) {
	rand.Seed(int64(seed))           //nolint:staticcheck,gosec // for libraries that use the global source
	defer func() { _ = recover() }() // cryptotest refuses parallel tests
	cryptotest.SetGlobalRandom(t, seed)
}

// runInBubble is like synctest.Test, but abandons the goroutines that are still blocked when test has ended.
func runInBubble(t *testing.T, test func(*testing.T)) {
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
	cluster := startCluster(t, s, func(e *trace.Event) {
		if c.virtualTime.Swap(int64(e.Time)) != int64(e.Time) && t.Failed() {
			c.markFailed()
		}
		if e.Kind == trace.PropertyViolated { // in case the program crashes because of it
			c.write(record{Outcome: castawayBug, Text: fmt.Sprintf("%v: %v", simserver.ErrBug, e.Err)})
		}
	})
	c.cluster.Store(cluster)
	cluster.sim.WatchNarrative(cluster.hasFailed, func(text string) { c.write(record{Narrative: text}) })
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(func() { // after those of the test
		cancel()
		c.finish(cluster.outcome(t.Skipped()))
	})
	if c.RealTime == 0 {
		go awaitHang(ctx, cluster, s.timeout, func(text string) { c.abort(hung, text) })
	}
	cluster.startInjecting(s, func(f faults.Fault) {
		c.faultsEnd.Store(new(time.Now().Add(f.Length)))
		c.write(record{Fault: &f})
	})
	callTest(t, test, cluster)
}

// callTest calls test. Its name identifies the test's goroutine in a stack trace.
//
//go:noinline
func callTest(t *testing.T, test func(*testing.T, *Cluster), cluster *Cluster) { test(t, cluster) }

// outcome checks the run so far. The text is "" if the test's own output explains the outcome.
func (c *Cluster) outcome(skipped bool) (o outcome, text string) {
	switch err := c.check(); {
	case errors.Is(err, simserver.ErrBug), errors.Is(err, simserver.ErrUndecided):
		return castawayBug, err.Error()
	case c.t.Failed():
		return failed, ""
	case errors.Is(err, simserver.ErrNoRequests), err == nil && skipped:
		return untested, ""
	case err != nil:
		return failed, err.Error()
	}
	return passed, ""
}

// finish records the outcome, unless there already is one. It must not block on anything in the bubble.
func (c *child) finish(o outcome, text string) {
	if c.ended.Swap(true) {
		return
	}
	if o == failed {
		c.markFailed()
	}
	r := record{Outcome: o, Text: text}
	if cluster := c.cluster.Load(); cluster != nil && o != stalled {
		r.Narrative, r.Summary = cluster.sim.Narrative(), new(cluster.sim.Summary())
		r.Had = cluster.seedFaults()
		if o != passed && o != untested || c.Save {
			c.save(cluster)
		}
	}
	c.write(r)
}

// save writes scenarioFile. A report can do without it, so errors only remove it.
func (c *child) save(cluster *Cluster) {
	name := filepath.Join(c.Dir, scenarioFile)
	if file, err := os.Create(name); err == nil && errors.Join(cluster.sim.WriteScenario(file), file.Close()) != nil {
		_ = os.Remove(name)
	}
}

// abort ends the process because the test will never return. An earlier failure takes precedence over o. If the test
// has returned after all, only goroutines that it has leaked are stuck, and its outcome stands.
func (c *child) abort(o outcome, text string) {
	if c.returned.Load() {
		return
	}
	if cluster := c.cluster.Load(); cluster != nil && !c.ended.Load() {
		if earlier, why := cluster.outcome(false); earlier == failed || earlier == castawayBug {
			o, text = earlier, why
		}
	}
	c.finish(o, text)
	fmt.Print(endMarker)
	os.Exit(abortStatus)
}

// abortStatus is the exit status after abort.
const abortStatus = 3

func (c *child) write(r record) {
	if err := json.NewEncoder(c.records).Encode(r); err != nil {
		panic(fmt.Sprintf("etcdtest: %v", err))
	}
}

// watchClock aborts the seed if virtual time stops.
func (c *child) watchClock() {
	if s := stall.Await(c.virtualTime.Load, c.ended.Load); s.Busy {
		c.abort(stuck, "the test does not end: "+s.Text)
	} else {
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

// awaitHang calls onHang if the test takes too much virtual time, unless ctx ends first.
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
		if timeout > 0 || elapsed >= maxIdleTime || cluster.sim.Summary().Requests > maxBusyRequests {
			onHang(describeHang(fmt.Sprintf("%v of virtual time (etcdtest.Timeout)", elapsed)))
			return
		}
	}
}

// describeHang says where the test waits after the given limit.
func describeHang(limit string) string {
	return "the test has not ended after " + limit + ". It waits at\n    " +
		strings.Join(stall.Waiting("github.com/castaway-kv/castaway/etcdtest.callTest"), "\n    ")
}
