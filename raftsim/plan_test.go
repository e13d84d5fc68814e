package raftsim

import (
	"testing"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A planned action gives the same run as one that was in the schedule from the start, and
// becomes part of the schedule.
func TestPlan(t *testing.T) {
	c := DefaultConfig(3)
	c.Schedule = []action.Scheduled{{At: 100 * unit.Millisecond, Action: action.Timeout{Member: 1}}, {At: 2 * unit.Second, Action: action.Settle{Within: 10 * unit.Second}}}
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	w.RunUntil(300 * unit.Millisecond)
	cut := action.Scheduled{At: 500 * unit.Millisecond, Action: action.Partition{A: []action.Target{1}}}
	if err := w.Schedule(cut); err != nil {
		t.Fatal(err)
	}
	for _, wrong := range []action.Scheduled{
		{At: 300 * unit.Millisecond, Action: action.Crash{Member: 1}}, {At: 400 * unit.Millisecond, Action: nil}, {At: 400 * unit.Millisecond, Action: action.Crash{Member: 9}},
	} {
		if w.Schedule(wrong) == nil {
			t.Errorf("%v was planned", wrong)
		}
	}
	w.RunUntil(5 * unit.Second)

	again, err := New(w.Config())
	if err != nil {
		t.Fatal(err)
	}
	again.RunUntil(5 * unit.Second)
	if again.Hash() != w.Hash() || len(w.Config().Schedule) != 3 || w.Config().Schedule[1].At != cut.At {
		t.Errorf("hash %x, and from its own configuration %x; schedule %v", w.Hash(), again.Hash(), w.Config().Schedule)
	}
}

// A message can be found by its number as long as it is in flight.
func TestNameOf(t *testing.T) {
	w, err := New(DefaultConfig(3))
	if err != nil {
		t.Fatal(err)
	}
	for len(w.InFlight()) == 0 {
		w.Step()
	}
	f := w.InFlight()[0]
	if name, ok := w.MessageName(uint64(f.ID)); !ok || name != f.Name {
		t.Errorf("message %d is %v, %v, and not %v", f.ID, name, ok, f.Name)
	}
	w.RunUntil(f.Arrives)
	if name, ok := w.MessageName(uint64(f.ID)); ok {
		t.Errorf("%v has come and is still under way", name)
	}
}
