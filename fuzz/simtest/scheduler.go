package simtest

import (
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// tick is the resolution of a Cluster's clock. Each request or fault gets a tick of its own, which keeps the times in
// the printed scenario short.
const tick = unit.Millisecond

// scheduler interleaves a test with the functions that it has passed to Go, and advances the simulation when all of
// them are waiting. The functions are coroutines, so only one runs at a time, and always in the same order.
//
// Between ticks, the simulation stops a nanosecond early, because World.Do takes that nanosecond.
type scheduler struct {
	t     TB
	world *raftsim.World
	// onViolation fails the test once a violation has ended the run.
	onViolation func()

	tasks []*task
	// running is the task that is executing, or nil if the test itself is.
	running *task
	// lastTurn is the time of the latest action that has been executed or is waiting to be.
	lastTurn unit.Time
	// inUse is locked while the test itself is inside one of the cluster's methods.
	inUse sync.Mutex
}

// task is a function that was passed to Go.
type task struct {
	// isReady reports whether the task can continue. It's nil once the task has returned.
	isReady func() bool
	yield   func(isReady func() bool) bool
	resume  func() (isReady func() bool, ok bool)
	stop    func()
	// skip is the panic with which rapid has given up the case inside the task, or nil. rapid tells outcomes apart by
	// their tracebacks, and all panics that leave a coroutine have the same one. If this one did too, rapid would
	// shrink a real failure into a case that merely runs out of random data.
	skip any
}

// abandoned is the panic that unwinds a task whose test has failed.
type abandoned struct{}

// Go runs f concurrently with the test, so that its requests overlap with other requests and faults. It returns as soon
// as f has to wait for the cluster, and f continues whenever simulated time passes.
//
// Unlike with goroutines, only one function runs at a time, so they can share variables and call t.Fatal. They must not
// wait for each other through channels or mutexes. When the test ends, the cluster heals and lets them finish.
func (c *Cluster) Go(f func()) {
	defer c.enter()()
	x := &task{}
	x.resume, x.stop = iter.Pull(func(yield func(func() bool) bool) {
		x.yield = yield
		defer func() {
			if p := recover(); fmt.Sprintf("%T", p) == "rapid.invalidData" {
				x.skip = p
			} else if p != nil && p != (abandoned{}) {
				panic(p)
			}
		}()

		observe(f, func(p any, problem string) {
			switch p.(type) {
			case error, string: // the panic continues in the test's goroutine, whose stack doesn't show its origin
				c.t.Logf("simtest: a function passed to Go %s", problem)
			}
		})
	})
	c.tasks = append(c.tasks, x)
	c.run(x)
}

// Wait lets time pass until all functions passed to [Cluster.Go] have returned.
func (c *Cluster) Wait() {
	c.t.Helper()
	defer c.enter()()
	c.awaitTasks()
}

func (s *scheduler) awaitTasks() {
	s.t.Helper()
	if s.running != nil {
		s.t.Fatalf("simtest: a function passed to Go calls Wait, which would wait for that function")
	}
	s.await(func() bool { return len(s.tasks) == 0 })
}

// Sleep lets simulated time pass, rounded up to a millisecond. A run can last for one simulated hour.
func (c *Cluster) Sleep(d time.Duration) {
	c.t.Helper()
	defer c.enter()()
	c.sleep(min(unit.Time(d), 2*unit.MaxDuration))
}

// enter begins a method that changes the cluster. It stops a second goroutine before that can corrupt the run.
func (s *scheduler) enter() (leave func()) {
	s.t.Helper()
	if s.running != nil { // a task runs inside one of the test's own calls
		return func() {}
	}
	if !s.inUse.TryLock() {
		s.t.Fatalf("simtest: two goroutines use a Cluster at once: use Cluster.Go instead")
	}
	return s.inUse.Unlock
}

func (s *scheduler) sleep(d unit.Time) {
	s.t.Helper()
	until := s.now() + d
	s.await(func() bool { return s.now() >= until })
}

// now returns the current tick.
func (s *scheduler) now() unit.Time { return (s.world.Now() + 1) / tick * tick }

// awaitTurn waits for the first tick that no other action has claimed.
func (s *scheduler) awaitTurn() {
	s.t.Helper()
	turn := max(s.lastTurn, s.world.Now()/tick*tick) + tick
	s.lastTurn = turn
	s.await(func() bool { return s.now() >= turn })
}

// await returns once isReady returns true. Meanwhile, time passes and the other tasks run.
func (s *scheduler) await(isReady func() bool) {
	s.t.Helper()
	if s.running != nil {
		if !isReady() && !s.running.yield(isReady) {
			panic(abandoned{})
		}
		return
	}

	for s.runTasks(); !isReady(); s.runTasks() {
		if s.now() >= unit.MaxDuration {
			s.t.Fatalf("simtest: the run has reached its limit of one simulated hour: " +
				"look for a long Sleep, or a function passed to Go that never returns")
		}
		s.world.RunUntil(s.now() + tick - 1)
		if s.world.HasEnded() {
			s.onViolation()
		}
	}
}

// runTasks continues the tasks that are ready, oldest first.
func (s *scheduler) runTasks() {
	for _, x := range s.tasks {
		if x.isReady != nil && x.isReady() {
			s.run(x)
		}
	}
	s.tasks = slices.DeleteFunc(s.tasks, func(x *task) bool { return x.isReady == nil })
}

// run continues x until it waits or returns.
func (s *scheduler) run(x *task) {
	defer func(caller *task) { s.running = caller }(s.running)
	s.running = x
	x.isReady, _ = x.resume()
	if x.skip != nil {
		panic(x.skip)
	}
}

// stopTasks ends the tasks that are still waiting, which would otherwise leak.
func (s *scheduler) stopTasks() {
	for _, x := range s.tasks {
		s.running = x // its deferred calls might wait again
		x.stop()
	}
	s.running = nil
}
