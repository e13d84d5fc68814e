package raftsim

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// whenConfig returns a run in which the leader crashes as soon as the third put is committed, and
// the next leader is cut off as soon as it is elected.
func whenConfig() Config {
	c := DefaultConfig(5)
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: unit.Second}}
	committed := action.Pattern{Event: "entry-committed", Of: "put", On: "a"}
	c.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.When{Pattern: committed, Times: 3, Action: action.Crash{Member: action.Leader}}},
		{At: unit.Second, Action: action.When{Pattern: action.Pattern{Event: "member-crashed"}, Action: action.When{Pattern: action.Pattern{Event: "becomes-leader"}, Action: action.Partition{A: []action.Target{action.Leader}}}}},
		{At: unit.Second, Action: action.When{Pattern: action.Pattern{Event: "settled"}, Action: action.Crash{Member: 1}}},
	}
	for i := range 3 {
		c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Time(i+2) * unit.Second, Action: action.Invoke{Client: "you", Member: action.Leader, Request: put("a", "v")}})
	}
	return c
}

// An action that waits for an event happens immediately after it, once.
func TestWhen(t *testing.T) {
	w := newWorld(t, whenConfig())
	committed, crashed, elected, cut := 0, int64(0), int64(0), int64(0)
	for w.Now() < 6*unit.Second {
		w.Step()
		for _, e := range w.Events() {
			_, isPut := e.Request.(kv.PutRequest)
			switch {
			case e.Kind == trace.EntryApplied && isPut && e.First:
				if committed++; committed == 3 {
					crashed = w.Steps() + 1
				}
			case e.Kind == trace.MemberCrashed && w.Steps() != crashed:
				t.Errorf("the crash is event %d, not %d", w.Steps(), crashed)
			case e.Kind == trace.RoleChanged && crashed > 0 && w.Leader() == e.Member && elected == 0:
				elected = w.Steps()
			case e.Kind == trace.ActionDone && strings.HasPrefix(e.Action.String(), "isolate"):
				cut = w.Steps()
			}
		}
	}
	if crashed == 0 || elected == 0 || cut != elected+1 {
		t.Errorf("crash at %d, election at %d, cut at %d", crashed, elected, cut)
	}
	if list := w.PendingTriggers(); len(list) != 1 || list[0].Event != "settled" {
		t.Errorf("still waiting: %v", list)
	}
	if err := w.Do(action.Settle{Within: 5 * unit.Second}); err != nil {
		t.Fatal(err)
	}
	w.Run(5 * unit.Second)
	if w.settleDeadline != 0 || w.host(1).replica == nil {
		t.Error("settling does not end the waiting")
	}
}

// A run with such actions is the same in clones, and with the schedule that Do
// has left behind.
func TestWhenReplays(t *testing.T) {
	whole := newWorld(t, whenConfig())
	whole.RunUntil(6 * unit.Second)
	w := newWorld(t, whenConfig())
	for at := unit.Time(0); at < 6*unit.Second; at += 500 * unit.Millisecond {
		w.RunUntil(at)
		clone := w.Clone()
		if clone.RunUntil(6 * unit.Second); clone.Hash() != whole.Hash() {
			t.Errorf("a clone of %v differs", at)
		}
	}

	c := whenConfig()
	schedule := c.Schedule
	c.Schedule = nil
	byHand := newWorld(t, c)
	for _, s := range schedule {
		byHand.RunUntil(max(byHand.Now(), s.At))
		if err := byHand.Do(s.Action); err != nil {
			t.Fatal(err)
		}
	}
	byHand.RunUntil(6 * unit.Second)
	again := newWorld(t, byHand.Config())
	again.RunUntil(6 * unit.Second)
	if again.Hash() != byHand.Hash() || len(again.PendingTriggers()) != 1 {
		t.Error("the schedule that Do leaves behind is another run")
	}
}

func TestWhenValidates(t *testing.T) {
	c := whenConfig()
	deep := action.Action(action.Ring{})
	for range action.MaxWhenDepth + 1 {
		deep = action.When{Pattern: action.Pattern{Event: "settled"}, Action: deep}
	}
	for _, test := range []struct {
		a    action.Action
		want string
	}{
		{action.When{Pattern: action.Pattern{Event: "rain"}, Action: action.Ring{}}, `no event "rain"`},
		{action.When{Pattern: action.Pattern{Event: "settled", Client: "me"}, Action: action.Ring{}}, `client "me" does not exist`},
		{action.When{Pattern: action.Pattern{Event: "settled"}}, "the action is missing"},
		{action.When{Pattern: action.Pattern{Event: "settled"}, Action: action.Crash{Member: 9}}, "S9 does not exist"},
		{deep, "at most 10 events"},
		{action.Each{}, "missing"},
		{action.Each{Action: action.Crash{Member: 1}, Members: []action.Target{1, 9}}, "S9 does not exist"},
		{action.MultiPartition{Parts: [][]action.Target{{1}}}, "at least two parts"},
		{action.MultiPartition{Parts: [][]action.Target{{1}, {2}, {1}}}, "S1 is in both groups"},
		{action.MultiPartition{Parts: [][]action.Target{{1}, {}, {2}}}, "a part has no member"},
	} {
		c.Schedule = []action.Scheduled{{At: 1, Action: test.a}}
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%#v: %v; want %s", test.a, err, test.want)
		}
	}
}

// The story says why an action has no effect.
func TestWithoutEffect(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: unit.Second}}
	for i, a := range []action.Action{
		action.Timeout{Member: 1},
		action.Reconfigure{AddLearner: []action.Target{4}},
		action.Transfer{To: 4},
		action.Transfer{To: 1},
		action.Reconfigure{Remove: []action.Target{4}},
		action.Transfer{To: 4},
		action.Reconfigure{Add: []action.Target{4}},
		action.Crash{Member: 2},
		action.Transfer{To: 2},
		action.Restart{Member: 2},
		action.Partition{A: []action.Target{1}, B: []action.Target{2}},
		action.Transfer{To: 2},
		action.Heal{},
		action.Each{Action: action.Crash{Member: 2}, Members: []action.Target{2, 3}},
		action.Reconfigure{Add: []action.Target{5}},
		action.Crash{Member: 2},
		action.Invoke{Client: "you", Member: 2, Request: read("k")},
		action.Invoke{Client: "you", Member: 1, Request: read("k")},
	} {
		c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Time(i) * 500 * unit.Millisecond, Action: a})
	}
	w := newWorld(t, c)
	var said []string
	for w.Now() < 12*unit.Second {
		w.Step()
		for _, e := range w.Events() {
			if e.Kind == trace.ActionSkipped || e.Kind == trace.ActionWithoutEffect {
				text, _ := e.Sentence()
				said = append(said, text)
			}
		}
	}
	want := []string{
		"no effect: transfer S4: S4 is a learner and can't lead",
		"no effect: transfer S1: S1 leads already",
		"no effect: transfer S4: S4 is not a member of the cluster",
		"skipped: members add S4: a removed member does not come back: add one with a new number",
		"no effect: transfer S2: S2 is down",
		"no effect: transfer S2: the link is cut",
		"skipped: crash S2: S2 is down",
	}
	if strings.Join(said, "\n") != strings.Join(want, "\n") {
		t.Errorf("said\n%s\nwant\n%s", strings.Join(said, "\n"), strings.Join(want, "\n"))
	}
}
