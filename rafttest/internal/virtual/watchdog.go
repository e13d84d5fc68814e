package virtual

import (
	"runtime"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/internal/cputime"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// beats counts the events of the runs in this process.
var beats atomic.Uint64

// spinningAfter is how much CPU time one event may take, far more than any needs. Wall time would blame a correct Raft
// for a busy or suspended machine, but outside Unix, package cputime has nothing else.
const spinningAfter = 20 * time.Second

// NoteProgress tells the Watchdog that the run has completed another event.
func NoteProgress() { beats.Add(1) }

// Watchdog calls stuck if virtual time stands still for ever: members wait for each other's locks, or with loops, one never waits. It never
// returns otherwise, and runs outside the bubble.
func Watchdog(loops bool, stuck func(*trace.Finding)) {
	const interval = 100 * time.Millisecond
	last, since, used := beats.Load(), time.Now(), cputime.Used()
	for {
		time.Sleep(interval)
		if now := beats.Load(); now != last {
			last, since, used = now, time.Now(), cputime.Used()
			continue
		}
		if time.Since(since) < 3*interval {
			continue
		}
		// Goroutines that wait for locks wait for ever, however fast the machine is. Only a loop needs time to be recognised.
		f, sure := failure.Deadlock(stacks())
		if !sure && loops && cputime.Used()-used > spinningAfter {
			f = failure.Spinning(stacks())
			sure = f != nil
		}
		if sure && beats.Load() == last {
			stuck(f)
		}
	}
}

// stacks returns the stacks of all goroutines.
func stacks() []byte {
	for size := 1 << 20; ; size *= 2 {
		text := make([]byte, size)
		if n := runtime.Stack(text, true); n < size {
			return text[:n]
		}
	}
}
