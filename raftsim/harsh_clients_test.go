package raftsim_test

import (
	"flag"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/linearize"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// harshLock is the lock in harsh runs.
var harshLock = workload.Lock{Key: "lock", Resource: "precious", Fenced: true, TTL: 1, Work: unit.Range{Min: 0, Max: 300 * unit.Millisecond}, Writes: 3}

// harshBank is the bank in harsh runs.
var harshBank = workload.Bank{Prefix: "b/", Accounts: 3, Balance: 50}

// harshWorkload returns one of all workloads, by number.
func harshWorkload(n int) Workload {
	return []Workload{
		&workload.Register{Keys: 3, Prefix: "k", Writes: unit.Always / 2, Serializable: unit.Always / 4},
		&workload.CASCounter{Key: "n"},
		harshBank.Clone(),
		harshLock.Clone(),
		&workload.Election{Prefix: "e/", TTL: 1, Term: unit.Range{Min: 0, Max: unit.Second}, Pause: unit.Range{Min: 0, Max: 300 * unit.Millisecond}},
		&workload.Lease{Prefix: "s/", TTL: 1, Lifetime: unit.Range{Min: 0, Max: unit.Second}, Expire: unit.Always / 2},
		&workload.Mixed{Keys: 3, Prefix: "k", Serializable: unit.Always / 4, Compact: unit.Always / 30, Leases: unit.Always / 5, TTL: 1},
	}[n]
}

const harshWorkloads = 7

// harshClientsConfig returns a run with every kind of fault and client.
func harshClientsConfig(roll Dice) Config {
	c := HarshConfig(roll)
	c.Clients = nil
	for i := range 1 + roll("clients", 5) {
		x := Client{
			Name: fmt.Sprint("c", i), Timeout: 300 * unit.Millisecond, Think: unit.Range{Min: unit.Millisecond, Max: 40 * unit.Millisecond},
			Workload: harshWorkload(roll("workload", harshWorkloads)), Retries: roll("retries", 3),
		}
		if roll("entry", 3) == 0 {
			x.Endpoint = []action.Target{action.Leader, 1}[roll("which", 2)]
		}
		c.Clients = append(c.Clients, x)
	}
	for at := unit.Time(0); at < Rough; at += unit.Time(1+roll("awake", 1500)) * unit.Millisecond {
		a := action.PauseClient{Client: c.Clients[roll("sleeper", len(c.Clients))].Name, For: unit.Time(1+roll("asleep", 3000)) * unit.Millisecond}
		c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: a})
	}
	return Watching(c, 500*unit.Millisecond)
}

// With every kind of fault and client, clients observe what really happens, watchers receive
// all events, the bank keeps its money, a former lock holder can't write to the resource, and
// no two holders of a lock have the same token.
func TestHarshClients(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { runHarshClients(t, harshClientsConfig(RapidDice(t))) })
}

// runHarshClients runs a configuration until it has settled, and compares it with a store that
// applies the same entries.
func runHarshClients(t Checker, c Config) {
	w := NewWorld(t, c)
	m := &mirror{machine: machine.New(machine.DefaultConfig(1))}
	settled := false
	for next, ok := w.NextStepTime(); ok && next <= Rough+Patience && !settled; next, ok = w.NextStepTime() {
		w.Step()
		m.see(w)
		for _, e := range w.Events() {
			if e.Kind == trace.QuorumLost {
				return
			}
			settled = settled || e.Kind == trace.Settled
		}
	}
	if w.Violation() != nil || !settled {
		t.Fatal(w.Violation(), settled)
	}
	for until := w.Now() + 20*unit.Second; w.Now() < until; {
		w.Step()
		m.see(w)
	}
	CheckEffects(t, w)
	if v := check.Run(w); v.Result == linearize.Violation {
		t.Errorf("%v", v)
	}
	if err := harshBank.Check(w.History()); err != nil {
		t.Errorf("%v", err)
	}
	if stale := harshLock.StaleWrites(w); len(stale) > 0 {
		t.Errorf("stale writes: %v", stale)
	}
	if _, same := overlaps(w.Record().LockHolds().Slice()); same {
		t.Errorf("two have the same token: %+v", w.Record().LockHolds().Slice())
	}
	for i := range w.Config().Clients {
		if w.Config().Clients[i].Watch != nil {
			checkStreams(t, w, i, m.machine.Store())
		}
	}
}

var seeds = flag.Int("seeds", 0, "how many more harsh runs to make from seeds")

// TestHarshSeeds tries seed after seed, for as long as requested.
func TestHarshSeeds(t *testing.T) {
	for seed := range uint64(*seeds) {
		ok := t.Run("", func(t *testing.T) {
			if seed%2 == 0 {
				RunHarsh(t, HarshConfig(SeededDice(seed)))
			} else {
				runHarshClients(t, harshClientsConfig(SeededDice(seed)))
			}
		})
		if !ok {
			t.Fatalf("seed %d", seed)
		}
	}
}
