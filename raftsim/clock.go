package raftsim

import (
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// clock is a member's monotonic clock. It has its own rate, continues while the member is down
// or paused, and never runs backward.
type clock struct {
	// reading was the clock's value at the world time since. From then on, it runs fast by rate parts per million.
	reading, since unit.Time
	rate           int64
	// latest is the highest value returned so far. After a jump backward, the clock stands
	// still at it.
	latest time.Duration
}

const million = 1_000_000

// rawReading returns the clock's value without the guarantee that it is monotonic.
func (c *clock) rawReading(now unit.Time) unit.Time {
	d, rate := now-c.since, unit.Time(million+c.rate)
	return c.reading + d/million*rate + d%million*rate/million
}

// read returns the clock's current value.
func (c *clock) read(now unit.Time) time.Duration {
	c.latest = max(c.latest, time.Duration(c.rawReading(now)))
	return c.latest
}

// timeOfReading returns the first time, not before now, at which the clock reaches t.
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

// toWorldTime converts t to the world's time, approximately. It assumes the current rate for the
// past as well.
func (c *clock) toWorldTime(t time.Duration) unit.Time {
	x, rate := unit.Time(t)-c.reading, unit.Time(million+c.rate)
	return c.since + x/rate*million + x%rate*million/rate
}

// setRate makes the clock run fast by rate parts per million from now on.
func (c *clock) setRate(now unit.Time, rate int64) {
	c.reading, c.since, c.rate = c.rawReading(now), now, rate
}

// jump changes the clock's value at once.
func (c *clock) jump(now, by unit.Time) {
	c.reading, c.since = c.rawReading(now)+by, now
}
