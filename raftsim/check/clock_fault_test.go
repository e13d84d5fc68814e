package check

import (
	"testing"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A lease may expire early after a clock has jumped. The checker must notice the jump even if the schedule is as long as
// at the previous expiry.
func TestClockFaultAfterForgottenActions(t *testing.T) {
	w, err := raftsim.New(raftsim.DefaultConfig(3))
	if err != nil {
		t.Fatal(err)
	}

	v := newInvariantChecker(w)
	for i, a := range []action.Action{action.Heal{}, action.ClockJump{Member: 1, By: unit.Second}} {
		w.Driver().ForgetActions()
		if err := w.Schedule(action.Scheduled{At: w.Now() + unit.Second, Action: a}); err != nil {
			t.Fatal(err)
		}
		w.RunUntil(w.Now() + 2*unit.Second)
		if got, want := v.hasClockFault(w), i == 1; got != want {
			t.Errorf("after %v: hasClockFault = %v, want %v", a, got, want)
		}
	}
}
