package raftsim

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A clock never runs backward, and timeOfReading returns the first time at which it reaches a value.
func TestClock(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := clock{reading: unit.Time(rapid.Int64Range(0, 1e12).Draw(t, "offset"))}
		now, last := unit.Time(0), time.Duration(0)
		for range rapid.IntRange(1, 20).Draw(t, "operations") {
			now += unit.Time(rapid.Int64Range(0, 1e12).Draw(t, "pause"))
			switch rapid.IntRange(0, 3).Draw(t, "operation") {
			case 0:
				c.setRate(now, rapid.Int64Range(-unit.MaxDrift, unit.MaxDrift).Draw(t, "rate"))
			case 1:
				c.jump(now, unit.Time(rapid.Int64Range(-1e11, 1e11).Draw(t, "by")))
			case 2:
				due := time.Duration(rapid.Int64Range(0, 1e13).Draw(t, "due"))
				at := c.timeOfReading(due, now)
				if at < now || c.rawReading(at) < unit.Time(due) || at > now && c.rawReading(at-1) >= unit.Time(due) {
					t.Fatalf("%+v should first reach %d at %d, but reads %d then and %d just before", c, due, at, c.rawReading(at), c.rawReading(at-1))
				}
			}
			if got := c.read(now); got < last {
				t.Fatalf("%d after %d", got, last)
			} else {
				last = got
			}
		}
		if c.timeOfReading(raft.Never, now) != never {
			t.Fatal("the clock reaches raft.Never")
		}
	})
}
