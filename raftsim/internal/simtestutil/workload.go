package simtestutil

import (
	"fmt"
	"strconv"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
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
