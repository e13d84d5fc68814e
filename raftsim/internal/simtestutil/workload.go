package simtestutil

import (
	"fmt"
	"strconv"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Putter is a workload that endlessly puts 1, 2, 3, … to Key, and ignores the responses.
type Putter struct {
	Key string
	n   int
}

// Next implements raftsim.Workload. It returns a put of the next number to p.Key, and never finishes.
func (p *Putter) Next(*raftsim.Turn) (kv.Request, bool) {
	p.n++
	return kv.PutRequest{Key: p.Key, Value: fmt.Sprint(p.n)}, true
}

// Clone implements Workload.
func (p *Putter) Clone() raftsim.Workload { return new(*p) }

// Put returns a request that writes one key.
func Put(key, value string) kv.Request { return kv.PutRequest{Key: key, Value: value} }

// Accumulator is a custom state machine for tests. Each command is a number that it adds to a running sum.
type Accumulator struct {
	sum int
	// Poison, if not 0, makes Apply panic when it is asked to add this number.
	Poison int
	// Clones, if not nil, counts the calls of Clone, and makes each clone compute different sums so that members
	// diverge.
	Clones *int
	salt   int
	// Silent makes Apply return empty results.
	Silent bool
}

// Apply implements machine.StateMachine. It adds the number in command to the sum, and returns the new sum unless
// m.Silent is set.
func (m *Accumulator) Apply(command string) string {
	n, _ := strconv.Atoi(command)
	if n == m.Poison && n != 0 {
		panic(fmt.Sprint("can't add ", n))
	}

	// salt is nonzero only if a test wants the members to diverge.
	m.sum += n + m.salt
	if m.Silent {
		return ""
	}
	return strconv.Itoa(m.sum)
}

// Query implements machine.StateMachine. It returns the current sum.
func (m *Accumulator) Query(string) string { return strconv.Itoa(m.sum) }

// Clone implements machine.StateMachine.
func (m *Accumulator) Clone() machine.StateMachine {
	c := *m
	if m.Clones != nil {
		*m.Clones++
		c.salt = *m.Clones
	}
	return &c
}

// Save implements machine.StateMachine.
func (m *Accumulator) Save() string { return strconv.Itoa(m.sum) }

// Restore implements machine.StateMachine.
func (m *Accumulator) Restore(state string) (machine.StateMachine, error) {
	c := *m
	var err error
	c.sum, err = strconv.Atoi(state)
	return &c, err
}

// adder is a workload that sends the numbers from 1 to limit to an Accumulator.
type adder struct{ n, limit int }

// Next implements raftsim.Workload. It returns a command that adds the next number, or false once a.limit is passed.
func (a *adder) Next(*raftsim.Turn) (kv.Request, bool) {
	a.n++
	return kv.CommandRequest{Command: strconv.Itoa(a.n)}, a.n <= a.limit
}

func (a *adder) Clone() raftsim.Workload { return new(*a) }

// AccumulatorConfig returns a run that replicates m, in which one member needs a snapshot to catch up.
func AccumulatorConfig(m *Accumulator) raftsim.Config {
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
