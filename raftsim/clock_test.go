package raftsim

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A clock never runs backward, and when returns the first time at which it reaches a value.
func TestClock(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := clock{reading: unit.Time(rapid.Int64Range(0, 1e12).Draw(t, "offset"))}
		now, last := unit.Time(0), time.Duration(0)
		for range rapid.IntRange(1, 20).Draw(t, "deeds") {
			now += unit.Time(rapid.Int64Range(0, 1e12).Draw(t, "pause"))
			switch rapid.IntRange(0, 3).Draw(t, "deed") {
			case 0:
				c.setRate(now, rapid.Int64Range(-unit.MaxDrift, unit.MaxDrift).Draw(t, "rate"))
			case 1:
				c.jump(now, unit.Time(rapid.Int64Range(-1e11, 1e11).Draw(t, "by")))
			case 2:
				due := time.Duration(rapid.Int64Range(0, 1e13).Draw(t, "due"))
				at := c.when(due, now)
				if at < now || c.ahead(at) < unit.Time(due) || at > now && c.ahead(at-1) >= unit.Time(due) {
					t.Fatalf("%+v shows %d at %d first, it says: %d there, %d before", c, due, at, c.ahead(at), c.ahead(at-1))
				}
			}
			if got := c.read(now); got < last {
				t.Fatalf("%d after %d", got, last)
			} else {
				last = got
			}
		}
		if c.when(raft.Never, now) != never {
			t.Fatal("never comes")
		}
	})
}

// firstLeader runs the world until there is a leader.
func firstLeader(t *testing.T, w *World) raft.ID {
	t.Helper()
	for w.Leader() == 0 && w.Now() < 10*unit.Second {
		w.Step()
	}
	if w.Leader() == 0 {
		t.Fatal("nobody leads")
	}
	return w.Leader()
}

// A member whose clock is twice as fast campaigns in half the time.
func TestFastClockCampaignsFirst(t *testing.T) {
	for seed := range uint64(20) {
		c := DefaultConfig(3)
		c.Seed = seed
		c.Schedule = []action.Scheduled{{At: 0, Action: action.ClockRate{Member: 2, Rate: unit.MaxDrift}}}
		if got := firstLeader(t, newWorld(t, c)); got != 2 {
			t.Errorf("seed %d: S%d leads", seed, got)
		}
	}
}

// A manual time-out, and a jump of the clock, start an election immediately.
func TestTimeOutNow(t *testing.T) {
	for _, a := range []action.Action{action.Timeout{Member: 3}, action.ClockJump{Member: 3, By: unit.Second}} {
		c := DefaultConfig(3)
		c.Options = raft.PaperOptions()
		c.Schedule = []action.Scheduled{{At: unit.Second, Action: a}}
		w := newWorld(t, c)
		w.RunUntil(unit.Second - 1)
		before := w.Member(3).Term
		w.RunUntil(unit.Second + 1)
		if m := w.Member(3); m.Role == raft.Follower && m.Leader != 3 || m.Term == before {
			t.Errorf("%v: %v", a, m.State)
		}
	}
}

// Messages to a paused member wait and are not lost. Its clock continues.
func TestPause(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "a", Timeout: 5 * unit.Second, Workload: &putter{key: "k"}}}
	w := newWorld(t, c)
	leader := firstLeader(t, w)
	w.RunUntil(unit.Second)
	w.Reschedule([]action.Scheduled{{At: unit.Second + 1, Action: action.Pause{Member: action.Target(leader)}}, {At: 3 * unit.Second, Action: action.Resume{}}, {At: 4 * unit.Second, Action: action.Settle{Within: 10 * unit.Second}}})
	w.RunUntil(2 * unit.Second)
	if m := w.Member(leader); !m.Paused || m.Role != raft.Leader || w.Leader() == leader || w.Leader() == 0 {
		t.Errorf("S%d: %v; S%d leads", leader, m.State, w.Leader())
	}
	clock := w.Member(leader).Clock
	w.RunUntil(3 * unit.Second)
	if got := w.Member(leader).Clock - clock; got != unit.Second {
		t.Errorf("its clock went on by %d ns in a second", got)
	}
	kinds := tellAll(w)
	if w.Violation() != nil || kinds[trace.Settled] != 1 {
		t.Errorf("%v, %v", w.Violation(), kinds)
	}
	checkHistory(t, w)
}

// With lease reads, a larger clock drift than configured is beyond the fault model: it is
// skipped, or it excuses violations.
func TestDriftBeyondTheModel(t *testing.T) {
	for _, test := range []struct {
		lease, beyond bool
		want          trace.Kind
	}{{false, false, trace.ActionDone}, {true, false, trace.ActionSkipped}, {true, true, trace.BeyondModel}} {
		c := DefaultConfig(3)
		c.Options.LeaseRead, c.BeyondModel = test.lease, test.beyond
		c.Clocks.Drift = 1000
		c.Schedule = []action.Scheduled{{At: unit.Second, Action: action.ClockRate{Member: 1, Rate: -400_000}}}
		w := newWorld(t, c)
		w.RunUntil(unit.Second)
		if e := w.Events()[0]; e.Kind != test.want {
			t.Errorf("%+v: event %d, want %d", test, e.Kind, test.want)
		}
	}
}
