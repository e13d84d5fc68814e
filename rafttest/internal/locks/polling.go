package locks

import (
	"sync"
	"sync/atomic"
	"time"
)

// Computing takes no virtual time, so a loop that polls without waiting would stop the clock. Once a loop has gone on
// for far longer than any work on a log needs, it counts as polling, and Member.OnPoll lets time pass in it.
const (
	// maxLocks is how often one line may lock in an instant. From then on, it may do so locksPerPoll times.
	maxLocks, locksPerPoll = 10_000, 4
	// maxIterations and iterationsPerPoll are the same for a loop that takes no lock.
	maxIterations, iterationsPerPoll = 1 << 18, 64
)

// lockCounter finds the lines that poll a mutex in one run.
type lockCounter struct {
	mu sync.Mutex
	// counts has the locks at the time instant.
	instant   time.Time
	counts    map[Stack]int
	isPolling map[Stack]bool
}

var currentCounter atomic.Pointer[lockCounter]

// add counts a lock, and reports whether time must pass first.
func (c *lockCounter) add(at Stack) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := time.Now(); !now.Equal(c.instant) {
		c.instant = now
		clear(c.counts)
	}

	c.counts[at]++
	if c.counts[at] >= maxLocks {
		c.isPolling[at] = true
	}
	return c.isPolling[at] && c.counts[at] >= locksPerPoll
}

// Loop watches one execution of a for statement.
type Loop struct {
	// iterations counts those at the time instant.
	iterations int
	instant    time.Time
	isPolling  bool
}

// Next is called after each iteration.
func (l *Loop) Next() {
	if l.iterations++; l.iterations%iterationsPerPoll != 0 {
		return
	}
	if now := time.Now(); !now.Equal(l.instant) {
		l.instant, l.iterations = now, 0
		return
	}

	l.isPolling = l.isPolling || l.iterations >= maxIterations
	if m := currentMember(); l.isPolling && m != nil && m.OnPoll != nil {
		m.OnPoll(Callers())
	}
}
