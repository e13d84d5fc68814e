package virtual

import (
	"strings"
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

// maxWaitForIO is how long one simulated event may wait for real I/O.
const maxWaitForIO = 20 * time.Second

// NoteProgress tells the Watchdog that the run has completed another event.
func NoteProgress() { eventCount.Add(1) }

// Watchdog calls onStall with the reason if virtual time has stalled because of a standard mutex, I/O or, with
// detectLoops, a busy loop. None of these proves a bug. It must run outside the bubble, and never returns.
func Watchdog(detectLoops bool, onStall func(reason string)) {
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
		// The stacks prove that a wait for a mutex is permanent. The other reasons need a time limit.
		dump := stacks.All()
		f := failure.BlockedOnMutex(dump)
		if f == nil && time.Since(since) > maxWaitForIO {
			f = failure.BlockedOnIO(dump)
		}
		if f == nil && detectLoops && cputime.Used()-used > maxCPUPerEvent {
			f = failure.BusyLoop(dump)
		}
		if f != nil && eventCount.Load() == last {
			onStall(formatStall(f))
		}
	}
}

// formatStall describes the stall f in one line.
func formatStall(f *trace.Finding) string {
	return "Virtual time stalls at " + strings.Join(f.Locations, ", called from ") +
		". " + f.Summary + " " + f.Consequence
}
