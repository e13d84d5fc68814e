package rafttest

import (
	"cmp"
	"context"
	crand "crypto/rand"
	"io"
	"math/rand"
	"os"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// simulate executes one run in a synctest bubble and returns its trace. It calls configure before the run starts.
func simulate(t *testing.T, start Start, seed uint64, plan faults.Plan, configure func(*cluster)) (*trace.Run, error) {
	var run *trace.Run
	var setupErr error
	inBubble(t, faults.BaseSeed(seed), func() {
		c := newCluster(start, faults.BaseSeed(seed), plan)
		configure(c)
		c.run()
		setupErr = c.setupErr
		run = c.buildTrace()
		run.Seed = seed
		c.stop()
	})
	return run, setupErr
}

// inBubble calls f in a synctest bubble, with seeded random sources.
//
// Many Rafts leak goroutines, for which synctest.Test would wait forever. In that case the bubble is abandoned: its
// main goroutine blocks on a channel from outside, which freezes its clock.
func inBubble(t *testing.T, seed uint64, f func()) {
	// A run is reproducible only if rand.Seed takes effect and all goroutines are scheduled on a single CPU.
	// Changing GODEBUG would turn off the labels that name the member in a panic's stack trace.
	old := os.Getenv("GODEBUG")
	_ = os.Setenv("GODEBUG", "randseednop=0,tracebacklabels=1,"+old) // t.Setenv refuses parallel tests
	defer func() { _ = os.Setenv("GODEBUG", old) }()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer func(r io.Reader) { crand.Reader = r }(crand.Reader)
	crand.Reader = seededReader{}

	done, never := make(chan struct{}), make(chan struct{})
	before := runtime.NumGoroutine()
	go synctest.Test(t, func(*testing.T) {
		rand.Seed(int64(seed)) //nolint:staticcheck // only Seed controls the global source
		locks.BeginRun()
		countTime()
		f()

		done <- struct{}{}
		if runtime.NumGoroutine() > before+2 { // the bubble's main goroutine, and the one that waits for it
			<-never
		}
	})
	<-done
}

// progress increases with each simulated event that this process completes, and as virtual time passes.
var progress atomic.Int64

// countTime makes the passing of virtual time count as progress until the bubble ends. Between two events, goroutines
// that sleep in a loop can use any amount of CPU time, especially if they outlive their member. That is no stall.
func countTime() {
	progress.Add(1)
	time.AfterFunc(50*time.Millisecond+7, countTime) // no round number, to avoid ties with the members' timers
}

const (
	// maxEventTime is how long one simulated event may compute, or wait for real I/O.
	maxEventTime = 20 * time.Second
	// maxLoopCPU is how long the goroutines of one go statement may keep running without taking a lock.
	maxLoopCPU = 2 * time.Second
)

// watchForStall calls onStall if virtual time stalls before ctx is done. It must run outside the bubble.
func watchForStall(ctx context.Context, onStall func(goruntime.Stall)) {
	// The key is the go statement, because a loop may start a new goroutine for each attempt.
	runningSince := map[goruntime.Frame]time.Duration{}
	watchdog := goruntime.Watchdog{
		Progress: progress.Load, MaxWait: maxEventTime, MaxCPU: maxLoopCPU / 2,
		IsLoop: func(g goruntime.Goroutine, cpu time.Duration) bool {
			runningSince[g.Creator] = cmp.Or(runningSince[g.Creator], cpu)
			return failure.InUserCode(g) && cpu > min(runningSince[g.Creator]+maxLoopCPU, maxEventTime)
		},
	}
	for stall, ok := watchdog.Await(ctx); ok; stall, ok = watchdog.Await(ctx) {
		// If readable stacks show no cause, the process is busy outside the bubble, as when it writes a long trace.
		if _, err := goruntime.Goroutines(); err != nil || stall.Cause != goruntime.Unknown {
			onStall(stall)
			return
		}
	}
}

// seededReader replaces crypto/rand.Reader with the seeded math/rand, because clients in MIT's labs generate their IDs
// with crypto/rand.
type seededReader struct{}

// Read fills b from math/rand's seeded global source.
func (seededReader) Read(b []byte) (int, error) {
	return rand.Read(b) //nolint:staticcheck // the global source is seeded
}

// stop stops all members and clients, and gives their goroutines time to exit.
func (c *cluster) stop() {
	c.mu.Lock()
	for _, k := range c.clients {
		k.node.crashed = true
	}
	c.mu.Unlock()

	for _, m := range c.members {
		c.crash(m)
	}
	synctest.Sleep(5 * time.Second)
}
