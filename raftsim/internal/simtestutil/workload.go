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

// putter puts one number after the other, regardless of the results.
type putter struct {
	key string
	n   int
}

// Next implements Workload.
func (p *putter) Next(*raftsim.Turn) (kv.Request, bool) {
	p.n++
	return kv.PutRequest{Key: p.key, Value: fmt.Sprint(p.n)}, true
}

// Clone implements Workload.
func (p *putter) Clone() raftsim.Workload {
	c := *p
	return &c
}

// counter increments a number with compare-and-swap until left is 0, or forever if left is
// negative. (workload.CASCounter can't be used here, because that package imports this one.)
type counter struct {
	key  string
	left int
}

// Next implements Workload.
func (c *counter) Next(t *raftsim.Turn) (kv.Request, bool) {
	if last := t.Last; last != nil {
		switch response := last.Response.(type) {
		case kv.RangeResponse:
			return c.increment(response.KVs), true
		case kv.TxnResponse:
			if response.Succeeded {
				c.left--
			}
		case nil:
			if _, ok := last.Request.(kv.TxnRequest); ok && last.Unknown() {
				c.left--
			}
		}
	}
	return Get(c.key), c.left != 0
}

func (c *counter) increment(found []kv.KeyValue) kv.Request {
	compare, n := kv.Compare{Key: c.key, Target: kv.TargetCreate}, 0
	if len(found) > 0 {
		compare = kv.Compare{Key: c.key, Target: kv.TargetValue, Value: found[0].Value}
		n, _ = strconv.Atoi(found[0].Value)
	}
	return kv.TxnRequest{Compare: []kv.Compare{compare}, Success: []kv.Request{Put(c.key, strconv.Itoa(n+1))}}
}

// Clone implements Workload.
func (c *counter) Clone() raftsim.Workload {
	clone := *c
	return &clone
}

func Put(key, value string) kv.Request { return kv.PutRequest{Key: key, Value: value} }

func Get(key string) kv.Request { return kv.RangeRequest{Span: kv.Span{Key: key}} }

// Accumulator is a user's state machine that adds numbers.
type Accumulator struct {
	sum int
	// Poison is a number at which it panics, or 0. With differs, each clone behaves
	// differently.
	Poison  int
	differs *int
	salt    int
	// mute makes it return no answers.
	mute bool
}

func (m *Accumulator) Apply(command string) string {
	n, _ := strconv.Atoi(command)
	if n == m.Poison && n != 0 {
		panic(fmt.Sprint("can't add ", n))
	}
	m.sum += n + m.salt
	if m.mute {
		return ""
	}
	return strconv.Itoa(m.sum)
}

func (m *Accumulator) Query(string) string { return strconv.Itoa(m.sum) }

func (m *Accumulator) Clone() machine.StateMachine {
	c := *m
	if m.differs != nil {
		*m.differs++
		c.salt = *m.differs
	}
	return &c
}

func (m *Accumulator) Save() string { return strconv.Itoa(m.sum) }

func (m *Accumulator) Restore(state string) (machine.StateMachine, error) {
	c := *m
	var err error
	c.sum, err = strconv.Atoi(state)
	return &c, err
}

// adder is a workload for it.
type adder struct{ n, most int }

func (a *adder) Next(*raftsim.Turn) (kv.Request, bool) {
	a.n++
	return kv.CommandRequest{Command: strconv.Itoa(a.n)}, a.n <= a.most
}

func (a *adder) Clone() raftsim.Workload {
	c := *a
	return &c
}

func AccumulatorConfig(m *Accumulator) raftsim.Config {
	c := raftsim.DefaultConfig(3)
	c.Machine = m
	c.Snapshots = raftsim.Snapshots{Every: 10, Keep: 2, Chunk: 100}
	c.Clients = []raftsim.Client{{Name: "a", Workload: &adder{most: 50}, Timeout: unit.Second}}
	c.Schedule = []action.Scheduled{
		{At: 100 * unit.Millisecond, Action: action.Crash{Member: 2}}, {At: unit.Second, Action: action.Restart{}}, {At: 2 * unit.Second, Action: action.Settle{Within: 10 * unit.Second}},
	}
	return c
}
