package virtual

import (
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/internal/cputime"
	"github.com/castaway-kv/castaway/internal/stacks"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// eventCount counts the simulated events completed in this process, so that Watchdog can detect a stalled run.
var eventCount atomic.Uint64

// maxCPUPerEvent is how much CPU time one simulated event may take before Watchdog suspects a busy loop. A limit on
// wall time would blame a correct Raft for an overloaded machine; it is the fallback only outside Unix.
const maxCPUPerEvent = 20 * time.Second

// NoteProgress tells the Watchdog that the run has completed another event.
func NoteProgress() { eventCount.Add(1) }

// Watchdog calls onStall if virtual time has stalled because of a deadlock or, with detectLoops, a busy loop. It must
// run outside the bubble, and never returns.
func Watchdog(detectLoops bool, onStall func(*trace.Finding)) {
	const interval = 100 * time.Millisecond
	last, since, used := eventCount.Load(), time.Now(), cputime.Used()
	for {
		time.Sleep(interval)
		if now := eventCount.Load(); now != last {
			last, since, used = now, time.Now(), cputime.Used()
			continue
		}
		if time.Since(since) < 3*interval {
			continue
		}
		// Goroutine stacks are enough to prove a deadlock. Only detecting a busy loop needs a time limit.
		f, certain := failure.Deadlock(stacks.All())
		if !certain && detectLoops && cputime.Used()-used > maxCPUPerEvent {
			f = failure.BusyLoop(stacks.All())
			certain = f != nil
		}
		if certain && eventCount.Load() == last {
			onStall(f)
		}
	}
}
