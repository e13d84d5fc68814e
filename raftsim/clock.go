package raftsim

import (
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// clock is a member's monotonic clock. It has its own rate, continues while the member is down
// or paused, and never runs backward.
type clock struct {
	// At simulation time c.since, the clock showed c.reading. Later values are extrapolated from this pair.
	reading, since unit.Time
	// rate is the clock's drift in parts per million. A positive rate means a fast clock.
	rate int64
	// latest is the highest time that the clock has reported. It keeps the clock monotonic after a backward jump.
	latest time.Duration
}

// million is the denominator of clock drift rates, which are in parts per million.
const million = 1_000_000

// rawReading returns the clock's value at simulation time now. The value decreases after a backward clock jump.
func (c *clock) rawReading(now unit.Time) unit.Time {
	d, rate := now-c.since, unit.Time(million+c.rate)
	return c.reading + d/million*rate + d%million*rate/million
}

// read returns the clock's value at simulation time now, but never less than an earlier result.
func (c *clock) read(now unit.Time) time.Duration {
	c.latest = max(c.latest, time.Duration(c.rawReading(now)))
	return c.latest
}

// timeOfReading returns the earliest simulation time, not before now, at which the clock shows t.
func (c *clock) timeOfReading(t time.Duration, now unit.Time) unit.Time {
	if t == raft.Never {
		return never
	}
	x, rate := unit.Time(t)-c.reading, unit.Time(million+c.rate)
	if x <= 0 {
		return now
	}
	return max(now, c.since+x/rate*million+(x%rate*million+rate-1)/rate)
}

// toWorldTime converts clock reading t to simulation time, approximately: it ignores earlier rates and jumps.
func (c *clock) toWorldTime(t time.Duration) unit.Time {
	x, rate := unit.Time(t)-c.reading, unit.Time(million+c.rate)
	return c.since + x/rate*million + x%rate*million/rate
}

// setRate makes the clock run fast by rate parts per million from now on.
func (c *clock) setRate(now unit.Time, rate int64) {
	c.reading, c.since, c.rate = c.rawReading(now), now, rate
}

// jump steps the clock by delta, which may be negative, at simulation time now.
func (c *clock) jump(now, delta unit.Time) {
	c.reading, c.since = c.rawReading(now)+delta, now
}
