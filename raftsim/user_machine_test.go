package raftsim_test

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A user's state machine is replicated like the store, including snapshots.
func TestUserMachine(t *testing.T) {
	w := simtestutil.NewWorld(t, accumulatorConfig(&simtestutil.Accumulator{}))
	installed := false
	for next, ok := w.NextStepTime(); ok && next <= 12*unit.Second; next, ok = w.NextStepTime() {
		w.Step()
		for _, e := range w.Events() {
			installed = installed || e.Kind == trace.SnapshotInstalled
		}
	}
	if w.Violation() != nil {
		t.Fatal(w.Violation())
	}

	sum := 0
	for i := range w.Record().NumOps() {
		n, _ := strconv.Atoi(w.Record().Op(i).Request.(kv.CommandRequest).Command)
		if w.Record().Op(i).Effect.Applied {
			sum += n
		}
	}

	for _, id := range w.MemberIDs() {
		if got := w.Machine(id).(*simtestutil.Accumulator).Query(""); sum < 1000 || got != strconv.Itoa(sum) {
			t.Errorf("S%d has %v, want %d", id, got, sum)
		}
	}
	if !installed {
		t.Error("nobody installed a snapshot")
	}
}

// unrestorable is a state machine whose Restore fails.
type unrestorable struct{ machine.StateMachine }

func (u unrestorable) Clone() machine.StateMachine { return unrestorable{u.StateMachine.Clone()} }

func (unrestorable) Restore(string) (machine.StateMachine, error) { return nil, errors.ErrUnsupported }

// An error of Restore is not taken for a damaged disk.
func TestUserMachineCannotRestore(t *testing.T) {
	c := accumulatorConfig(&simtestutil.Accumulator{})
	c.Machine = unrestorable{c.Machine}
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(12 * unit.Second)
	if v := w.Violation(); v == nil || !strings.Contains(v.Detail, "can't restore") {
		t.Error(v)
	}
}

// It is a violation if the state machine panics, or has different results or states on two members. The run ends, and
// the violation names the difference.
func TestUserMachineAtFault(t *testing.T) {
	for _, test := range []struct {
		machine   *simtestutil.Accumulator
		snapshots int
		want      string
	}{
		{&simtestutil.Accumulator{Poison: 20}, 10, `panics: can't add 20`},
		{&simtestutil.Accumulator{Clones: new(int)}, 10, `the state machine of S\d responds to "\d+" at index \d+ with "\d+", but another member's responded with "\d+"$`},
		{&simtestutil.Accumulator{Clones: new(int), Silent: true}, 10, `the state of S\d after index \d+ differs from another member's: its state machine saves "\d+", but S\d's saves "\d+"$`},
		{&simtestutil.Accumulator{Clones: new(int), Silent: true}, 0, `^after index \d+ of the log, the state machine of S\d saves "\d+", but S\d's saves "\d+"$`},
	} {
		c := accumulatorConfig(test.machine)
		c.Snapshots.Every = test.snapshots
		w := simtestutil.NewWorld(t, c)
		w.RunUntil(12 * unit.Second)
		v := w.Violation()
		if v == nil || v.Property != "StateMachineSafety" || !regexp.MustCompile(test.want).MatchString(v.Detail) || len(v.Members) == 0 || v.Step == 0 {
			t.Errorf("%+v; want %q", v, test.want)
		}
		if _, ok := w.NextStepTime(); ok {
			t.Error("the run continues")
		}
	}
}

// adder is a workload that sends the numbers from 1 to limit to an Accumulator.
type adder struct{ n, limit int }

// Next implements raftsim.Workload. It returns a command that adds the next number, or false once a.limit is passed.
func (a *adder) Next(*raftsim.Turn) (kv.Request, bool) {
	a.n++
	return kv.CommandRequest{Command: strconv.Itoa(a.n)}, a.n <= a.limit
}

func (a *adder) Clone() raftsim.Workload { return new(*a) }

// accumulatorConfig returns a run that replicates m, in which one member needs a snapshot to catch up.
func accumulatorConfig(m *simtestutil.Accumulator) raftsim.Config {
	c := raftsim.DefaultConfig(3)
	c.Machine = m
	c.Snapshots = raftsim.Snapshots{Every: 10, Keep: 2, Chunk: 100}
	c.Clients = []raftsim.Client{{Name: "a", Workload: &adder{limit: 50}, Timeout: unit.Second}}
	c.Schedule = []action.Scheduled{
		{At: 100 * unit.Millisecond, Action: action.Crash{Member: 2}},
		{At: unit.Second, Action: action.Restart{}},
		{At: 2 * unit.Second, Action: action.Settle{Within: 10 * unit.Second}},
	}
	return c
}
