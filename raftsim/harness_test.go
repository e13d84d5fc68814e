package raftsim

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// dice draws numbers in [0, n), with rapid or from a seed.
type dice func(label string, n int) int

func rapidDice(t *rapid.T) dice {
	return func(label string, n int) int { return rapid.IntRange(0, n-1).Draw(t, label) }
}

func seededDice(seed uint64) dice {
	state := mix.Hash(seed)
	return func(_ string, n int) int {
		state.Word(uint64(n))
		return int(state.Sum() % uint64(n))
	}
}

// rough is the period with faults in a rough run.
const rough = 4 * unit.Second

// roughConfig returns a run full of faults, on a network with which Raft can make progress.
// After the time rough, there are no cuts and all members are up.
func roughConfig(roll dice) Config {
	c := DefaultConfig(1 + roll("members", action.MaxMembers))
	c.Seed = uint64(roll("seed", 1<<30))
	if roll("paper", 2) == 1 {
		c.Options = raft.PaperOptions()
		c.Options.NoOp = roll("no-op", 2) == 1
	}
	c.Network.Drop = unit.PerMillion(roll("drop", 200_001))
	longest := unit.Time(1+roll("latency", 20)) * unit.Millisecond
	c.Network.Latency.Range = unit.Range{Min: longest / unit.Time(1+roll("shortest", 4)), Max: longest}
	c.Disk.Sync.Max = c.Disk.Sync.Min + unit.Time(roll("sync", 20))*unit.Millisecond
	for i := range 1 + roll("clients", 4) {
		c.Clients = append(c.Clients, Client{
			Name: fmt.Sprint("c", i), Timeout: 500 * unit.Millisecond, Think: unit.Range{Min: unit.Millisecond, Max: 40 * unit.Millisecond},
			Workload: &counter{key: fmt.Sprint("k", i/3), left: 10},
		})
	}
	c.Schedule = roughSchedule(roll, c.Members)
	return c
}

func roughSchedule(roll dice, members int) []action.Scheduled {
	var list []action.Scheduled
	someone := func() action.Target {
		if roll("leader", 3) == 0 {
			return action.Leader
		}
		return action.Target(1 + roll("member", members))
	}
	for at := unit.Time(0); ; {
		at += unit.Time(1+roll("pause", 800)) * unit.Millisecond
		if at >= rough {
			break
		}
		var a action.Action
		switch roll("action", 5) {
		case 0:
			a = action.Crash{Member: someone()}
		case 1, 2:
			a = action.Restart{}
		case 3:
			cut := action.Partition{A: []action.Target{someone()}}
			if other := someone(); !slices.Contains(cut.A, other) && roll("more", 2) == 1 {
				cut.A = append(cut.A, other)
			}
			a = cut
		case 4:
			a = action.Heal{}
		}
		list = append(list, action.Scheduled{At: at, Action: a})
	}
	return append(list, action.Scheduled{At: rough, Action: action.Heal{}}, action.Scheduled{At: rough, Action: action.Restart{}})
}

func newWorld(t interface{ Fatal(...any) }, c Config) *World {
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// unsettled returns what is missing until the cluster has settled: a leader, equal members,
// clients without an operation in progress. It returns "" if nothing is missing.
func unsettled(w *World) string {
	leader := w.Leader()
	if leader == 0 {
		return "nobody leads"
	}
	for i := range w.clients {
		if w.clients[i].op >= 0 || w.clients[i].workload != nil {
			return fmt.Sprintf("client %s is not done", w.config.Clients[i].Name)
		}
	}
	last := w.Member(leader).Last
	// Without a no-op, the end of the log may stay uncommitted until there is another request.
	mayCommit := last.Term == w.Member(leader).Term
	for i := range w.hosts {
		m := w.Member(w.hosts[i].id)
		if !m.Up || m.Last != last || m.Durable != last.Index || mayCommit && m.Applied != last.Index {
			return fmt.Sprintf("%s is not up to date: %v", raft.Name(m.ID), m.State)
		}
		if mayCommit && w.Store(m.ID).Hash() != w.Store(leader).Hash() {
			return fmt.Sprintf("%s has another store than %s", raft.Name(m.ID), raft.Name(leader))
		}
	}
	return ""
}

// checkHistory judges the history, and compares it with the real effects.
func checkHistory(t interface {
	Errorf(string, ...any)
}, w *World,
) {
	if v := kvcheck.Check(w.History(), linearize.Options{}); v.Result != linearize.Linearizable {
		t.Errorf("%v", v)
	}
	checkEffects(t, w)
}

// checkEffects compares the clients' observations with the real effects.
func checkEffects(t interface {
	Errorf(string, ...any)
}, w *World,
) {
	for i := range w.NumOps() {
		op := w.Op(i)
		_, keepAlive := op.Request.(kv.LeaseKeepAliveRequest)
		logged := !kv.ReadOnly(op.Request) && !keepAlive
		switch {
		case op.Outcome == linearize.Refused && op.Effect.Response != nil:
			t.Errorf("operation %d was refused (%v) and applied at index %d", i, op.Err, op.Effect.Index)
		case op.Outcome == linearize.Answered && logged && !op.Effect.Applied:
			t.Errorf("operation %d was answered and never applied", i)
		case op.Outcome == linearize.Answered && op.Effect.Applied && fmt.Sprint(op.Response) != fmt.Sprint(op.Effect.Response):
			t.Errorf("operation %d was answered %v, and %v was applied", i, op.Response, op.Effect.Response)
		case op.Effect.ReappliedAt != 0:
			t.Errorf("operation %d was applied at index %d and at %d", i, op.Effect.Index, op.Effect.ReappliedAt)
		}
	}
}

// hashAfter returns the hash of the first second of a run.
func hashAfter(t *testing.T, c Config) uint64 {
	t.Helper()
	w := newWorld(t, c)
	w.RunUntil(unit.Second)
	return w.Hash()
}

// putter puts one number after the other, regardless of the results.
type putter struct {
	key string
	n   int
}

// Next implements Workload.
func (p *putter) Next(*Turn) (kv.Request, bool) {
	p.n++
	return kv.PutRequest{Key: p.key, Value: fmt.Sprint(p.n)}, true
}

// Clone implements Workload.
func (p *putter) Clone() Workload {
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
func (c *counter) Next(t *Turn) (kv.Request, bool) {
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
	return read(c.key), c.left != 0
}

func (c *counter) increment(found []kv.KeyValue) kv.Request {
	compare, n := kv.Compare{Key: c.key, Target: kv.TargetCreate}, 0
	if len(found) > 0 {
		compare = kv.Compare{Key: c.key, Target: kv.TargetValue, Value: found[0].Value}
		n, _ = strconv.Atoi(found[0].Value)
	}
	return kv.TxnRequest{Compare: []kv.Compare{compare}, Success: []kv.Request{put(c.key, strconv.Itoa(n+1))}}
}

// Clone implements Workload.
func (c *counter) Clone() Workload {
	clone := *c
	return &clone
}

func put(key, value string) kv.Request { return kv.PutRequest{Key: key, Value: value} }

func read(key string) kv.Request { return kv.RangeRequest{Span: kv.Span{Key: key}} }
