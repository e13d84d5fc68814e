package raftsim

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// accumulator is a user's state machine that adds numbers.
type accumulator struct {
	sum int
	// poison is a number at which it panics, or 0. With differs, each clone behaves
	// differently.
	poison  int
	differs *int
	salt    int
	// mute makes it return no answers.
	mute bool
}

func (m *accumulator) Apply(command string) string {
	n, _ := strconv.Atoi(command)
	if n == m.poison && n != 0 {
		panic(fmt.Sprint("can't add ", n))
	}
	m.sum += n + m.salt
	if m.mute {
		return ""
	}
	return strconv.Itoa(m.sum)
}

func (m *accumulator) Query(string) string { return strconv.Itoa(m.sum) }

func (m *accumulator) Clone() machine.StateMachine {
	c := *m
	if m.differs != nil {
		*m.differs++
		c.salt = *m.differs
	}
	return &c
}

func (m *accumulator) Save() string { return strconv.Itoa(m.sum) }

func (m *accumulator) Restore(state string) (machine.StateMachine, error) {
	c := *m
	var err error
	c.sum, err = strconv.Atoi(state)
	return &c, err
}

// adder is a workload for it.
type adder struct{ n, most int }

func (a *adder) Next(*Turn) (kv.Request, bool) {
	a.n++
	return kv.CommandRequest{Command: strconv.Itoa(a.n)}, a.n <= a.most
}

func (a *adder) Clone() Workload {
	c := *a
	return &c
}

func tallyConfig(m *accumulator) Config {
	c := DefaultConfig(3)
	c.Machine = m
	c.Snapshots = Snapshots{Every: 10, Keep: 2, Chunk: 100}
	c.Clients = []Client{{Name: "a", Workload: &adder{most: 50}, Timeout: unit.Second}}
	c.Schedule = []action.Scheduled{
		{At: 100 * unit.Millisecond, Action: action.Crash{Member: 2}}, {At: unit.Second, Action: action.Restart{}}, {At: 2 * unit.Second, Action: action.Settle{Within: 10 * unit.Second}},
	}
	return c
}

// A user's state machine is replicated like the store, including snapshots.
func TestUserMachine(t *testing.T) {
	w := newWorld(t, tallyConfig(&accumulator{}))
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
	for i := range w.NumOps() {
		if n, _ := strconv.Atoi(w.Op(i).Request.(kv.CommandRequest).Command); w.Op(i).Effect.Applied {
			sum += n
		}
	}
	for _, id := range w.MemberIDs() {
		response, err := w.host(id).replica.Machine().Apply(0, kv.CommandRequest{Query: true})
		if err != nil || sum < 1000 || fmt.Sprint(response) != strconv.Itoa(sum) {
			t.Errorf("S%d has %v (%v), want %d", id, response, err, sum)
		}
	}
	if !installed {
		t.Error("nobody installed a snapshot")
	}
}

// If the state machine panics, or has different answers or states on two members, that is a
// violation. The run ends, and the violation names the difference.
func TestUserMachineAtFault(t *testing.T) {
	for _, test := range []struct {
		machine   *accumulator
		snapshots int
		want      string
	}{
		{&accumulator{poison: 20}, 10, `panics: can't add 20`},
		{&accumulator{differs: new(int)}, 10, `the state machine of S\d answers "\d+" at index \d+ with "\d+", and that of another member answered "\d+"$`},
		{&accumulator{differs: new(int), mute: true}, 10, `the state of S\d after index \d+ is not that of another member: its state machine saves "\d+", that of S\d "\d+"$`},
		{&accumulator{differs: new(int), mute: true}, 0, `^after index \d+ of the log, the state machine of S\d saves "\d+", that of S\d "\d+"$`},
	} {
		c := tallyConfig(test.machine)
		c.Snapshots.Every = test.snapshots
		w := newWorld(t, c)
		w.RunUntil(12 * unit.Second)
		v := w.Violation()
		if v == nil || v.Property != "StateMachineSafety" || !regexp.MustCompile(test.want).MatchString(v.Detail) || len(v.Members) == 0 || v.Step == 0 {
			t.Errorf("%+v; want %q", v, test.want)
		}
		if _, ok := w.NextStepTime(); ok {
			t.Error("the run goes on")
		}
	}
}
