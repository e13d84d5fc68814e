package raftsim

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

// whenConfig returns a run in which the leader crashes as soon as the third put is committed, and
// the next leader is cut off as soon as it is elected.
func whenConfig() Config {
	c := Default(5)
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: Second}}
	committed := Pattern{Event: "entry-committed", Of: "put", On: "a"}
	c.Schedule = []Scheduled{
		{Second, When{Pattern: committed, Times: 3, Action: Crash{Member: TheLeader}}},
		{Second, When{Pattern: Pattern{Event: "member-crashed"}, Action: When{Pattern: Pattern{Event: "becomes-leader"}, Action: Cut{A: []Target{TheLeader}}}}},
		{Second, When{Pattern: Pattern{Event: "settled"}, Action: Crash{Member: 1}}},
	}
	for i := range 3 {
		c.Schedule = append(c.Schedule, Scheduled{Time(i+2) * Second, Invoke{Client: "you", Member: TheLeader, Request: put("a", "v")}})
	}
	return c
}

// An action that waits for an event happens immediately after it, once.
func TestWhen(t *testing.T) {
	w := newWorld(t, whenConfig())
	committed, crashed, elected, cut := 0, int64(0), int64(0), int64(0)
	for w.Now() < 6*Second {
		w.Step()
		for _, e := range w.Events() {
			_, isPut := e.Request.(kv.PutRequest)
			switch {
			case e.Kind == EntryApplied && isPut && e.First:
				if committed++; committed == 3 {
					crashed = w.Count() + 1
				}
			case e.Kind == MemberCrashed && w.Count() != crashed:
				t.Errorf("the crash is event %d, not %d", w.Count(), crashed)
			case e.Kind == RoleChanged && crashed > 0 && w.Leader() == e.Member && elected == 0:
				elected = w.Count()
			case e.Kind == ActionDone && strings.HasPrefix(e.Action.String(), "cut"):
				cut = w.Count()
			}
		}
	}
	if crashed == 0 || elected == 0 || cut != elected+1 {
		t.Errorf("crash at %d, election at %d, cut at %d", crashed, elected, cut)
	}
	if list := w.Awaited(); len(list) != 1 || list[0].Event != "settled" {
		t.Errorf("still waiting: %v", list)
	}
	if err := w.Do(Settle{5 * Second}); err != nil {
		t.Fatal(err)
	}
	w.Run(5 * Second)
	if w.settleDeadline != 0 || w.host(1).replica == nil {
		t.Error("settling does not end the waiting")
	}
}

// A run with such actions is the same in clones, and with the schedule that Do
// has left behind.
func TestWhenReplays(t *testing.T) {
	whole := newWorld(t, whenConfig())
	whole.RunUntil(6 * Second)
	w := newWorld(t, whenConfig())
	for at := Time(0); at < 6*Second; at += 500 * Millisecond {
		w.RunUntil(at)
		clone := w.Clone()
		if clone.RunUntil(6 * Second); clone.Hash() != whole.Hash() {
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
	byHand.RunUntil(6 * Second)
	again := newWorld(t, byHand.Config())
	again.RunUntil(6 * Second)
	if again.Hash() != byHand.Hash() || len(again.Awaited()) != 1 {
		t.Error("the schedule that Do leaves behind is another run")
	}
}

func TestWhenValidates(t *testing.T) {
	c := whenConfig()
	deep := Action(Ring{})
	for range MaxWhen + 1 {
		deep = When{Pattern: Pattern{Event: "settled"}, Action: deep}
	}
	for _, test := range []struct {
		a    Action
		want string
	}{
		{When{Pattern: Pattern{Event: "rain"}, Action: Ring{}}, `no event "rain"`},
		{When{Pattern: Pattern{Event: "settled", Client: "me"}, Action: Ring{}}, `client "me" does not exist`},
		{When{Pattern: Pattern{Event: "settled"}}, "the action is missing"},
		{When{Pattern: Pattern{Event: "settled"}, Action: Crash{Member: 9}}, "S9 does not exist"},
		{deep, "at most 10 events"},
		{Each{}, "missing"},
		{Each{Action: Crash{Member: 1}, Members: []Target{1, 9}}, "S9 does not exist"},
		{Split{[][]Target{{1}}}, "at least two parts"},
		{Split{[][]Target{{1}, {2}, {1}}}, "S1 is in both groups"},
		{Split{[][]Target{{1}, {}, {2}}}, "a part has no member"},
	} {
		c.Schedule = []Scheduled{{1, test.a}}
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%#v: %v; want %s", test.a, err, test.want)
		}
	}
}

// The story says why an action has no effect.
func TestWithoutEffect(t *testing.T) {
	c := Default(3)
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: Second}}
	for i, a := range []Action{
		TimeOut{1},
		Reconfigure{AddLearner: []Target{4}},
		Transfer{4},
		Transfer{1},
		Reconfigure{Remove: []Target{4}},
		Transfer{4},
		Reconfigure{Add: []Target{4}},
		Crash{Member: 2},
		Transfer{2},
		Restart{2},
		Cut{A: []Target{1}, B: []Target{2}},
		Transfer{2},
		Heal{},
		Each{Crash{Member: 2}, []Target{2, 3}},
		Reconfigure{Add: []Target{5}},
		Crash{Member: 2},
		Invoke{Client: "you", Member: 2, Request: read("k")},
		Invoke{Client: "you", Member: 1, Request: read("k")},
	} {
		c.Schedule = append(c.Schedule, Scheduled{Time(i) * 500 * Millisecond, a})
	}
	w := newWorld(t, c)
	var said []string
	for w.Now() < 12*Second {
		w.Step()
		for _, e := range w.Events() {
			if e.Kind == ActionSkipped || e.Kind == ActionWithoutEffect {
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
