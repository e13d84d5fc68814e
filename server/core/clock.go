package core

import (
	"math"
	"time"

	"github.com/castaway-kv/castaway/kv"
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
	// With Config.KeepDeadlines, stalls count.
	lease time.Duration
}

func (c *Core) readClock() {
	k := &c.clock
	k.wall = c.config.Now()
	step := max(0, k.wall.Sub(k.start)-k.now)
	k.now += step

	if c.hasLeases() && !c.config.KeepDeadlines {
		step = min(step, maxClockStep)
	}
	k.lease += step
	if c.machine != nil {
		c.machine.Leases().SetWallClock(k.lease, k.wallTime())
	}
}

// wallTime returns the reading of the wall clock for leases, for which 0 would mean that it's unknown.
func (k *clock) wallTime() kv.WallTime { return kv.WallTime(max(1, k.wall.UnixNano())) }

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
