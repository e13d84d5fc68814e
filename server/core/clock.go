package core

import (
	"math"
	"time"
)

// Never is the delay of a timer that isn't running.
const Never time.Duration = math.MaxInt64

// While there are leases, the node wakes every tickInterval. So a longer gap than maxClockStep between two inputs means
// that it was stalled, by a long write or by the operating system.
const tickInterval, maxClockStep = 100 * time.Millisecond, 200 * time.Millisecond

// clock is the time of the current input.
type clock struct {
	start, wall time.Time
	// now is the time since start, on which timers and timeouts run.
	now time.Duration
	// lease is the time for leases. It stands still during a stall, because clients can't renew their leases then, and
	// never runs fast, so no lease expires early.
	//
	// With Config.KeepDeadlines, stalls count. So does the time that only the wall clock shows, as when a laptop
	// sleeps.
	lease time.Duration
	// wallElapsed is how far the wall clock has moved forward since start.
	wallElapsed time.Duration
}

func (c *Core) readClock() {
	k := &c.clock
	wall := c.config.Now()
	step := max(0, wall.Sub(k.start)-k.now)
	k.now += step

	switch {
	case c.config.KeepDeadlines:
		k.wallElapsed += max(0, wall.Round(0).Sub(k.wall)) // Round drops the monotonic reading
		k.lease = max(k.now, k.wallElapsed)
	case c.hasLeases():
		k.lease += min(step, maxClockStep)
	default:
		k.lease += step
	}
	k.wall = wall
}

// untilWake returns the time until the node has something to do without another input.
func (c *Core) untilWake() time.Duration {
	hasBacklog := c.machine != nil && c.machine.Busy()
	switch {
	case c.phase == stopping && len(c.tasks) > 0, c.phase == stopping && !c.hasBusyLane():
		return 0
	case c.IsStopping():
		return Never
	case hasBacklog, c.log.applied.Index < c.log.durable:
		return 0
	}

	at := c.timeoutAt
	for _, t := range c.tasks {
		at = min(at, t.wakeAt)
	}
	delay := Never
	if at != Never {
		delay = at - c.clock.now
	}

	if c.hasLeases() {
		delay = min(delay, tickInterval, c.nextExpiry()-c.clock.lease)
	}
	return max(0, delay)
}
