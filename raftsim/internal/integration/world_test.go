package integration

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// After any run with faults, no property is violated, the history is linearizable, all members are equal, and all
// clients finish.
func TestFaultyRuns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := simtestutil.NewWorld(t, generate.CrashConfig(simtestutil.RapidRand(t)))
		missing := "?"
		for at := generate.FaultPeriod; at <= generate.FaultPeriod+generate.SettleTimeout && missing != "" && w.Violation() == nil; at += unit.Second {
			w.RunUntil(at)
			missing = whyNotConverged(w)
		}
		if w.Violation() != nil {
			t.Fatal(w.Violation())
		}
		if missing != "" {
			t.Errorf("%d s after the faults: %s", generate.SettleTimeout/unit.Second, missing)
		}
		simtestutil.CheckHistory(t, w)
	})
}

// With latencies above all timeouts there may be no progress, but no property is violated.
func TestSlowNetwork(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := generate.CrashConfig(simtestutil.RapidRand(t))
		c.Network.Latency.Range = unit.Range{Min: action.MinLatency, Max: unit.Time(rapid.IntRange(20, 1500).Draw(t, "slowest")) * unit.Millisecond}
		w := simtestutil.NewWorld(t, c)
		w.RunUntil(3 * generate.FaultPeriod)
		if w.Violation() != nil {
			t.Fatal(w.Violation())
		}
		simtestutil.CheckHistory(t, w)
	})
}

// The same configuration gives the same run, and a clone behaves like its original.
func TestDeterminism(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := generate.CrashConfig(simtestutil.RapidRand(t))
		a, b := simtestutil.NewWorld(t, c), simtestutil.NewWorld(t, c)
		half := unit.Time(rapid.Int64Range(0, int64(generate.FaultPeriod)).Draw(t, "half"))
		a.RunUntil(half)
		clone := a.Clone()
		hash := a.Hash()
		a.RunUntil(generate.FaultPeriod + unit.Second)
		if clone.Hash() != hash {
			t.Fatal("the clone moves when its original does")
		}

		clone.RunUntil(generate.FaultPeriod + unit.Second)
		b.RunUntil(generate.FaultPeriod + unit.Second)
		if a.Hash() != b.Hash() || a.Steps() != b.Steps() {
			t.Errorf("two runs of one configuration: %d events, hash %x; %d events, hash %x", a.Steps(), a.Hash(), b.Steps(), b.Hash())
		}
		if a.Hash() != clone.Hash() {
			t.Errorf("the clone of %d ns diverged", half)
		}
	})
}

// fixedTimingConfig returns a run with many events at the same time.
func fixedTimingConfig(rng mix.Source) Config {
	c := generate.CrashConfig(rng)
	if rng("tie", 2) == 1 {
		c.Timing.Election.Max = c.Timing.Election.Min
	}
	for _, s := range []*unit.Range{&c.Network.Latency.Range, &c.Disk.Write, &c.Disk.Sync} {
		*s = unit.Range{Min: unit.Millisecond, Max: unit.Millisecond}
	}
	for i := range c.Clients {
		c.Clients[i].Think = unit.Range{Min: unit.Millisecond, Max: unit.Millisecond}
	}
	return c
}

// An action that is added during the run has the same effect as one that was in the schedule
// from the start.
func TestReschedule(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := rapid.SampledFrom([]func(mix.Source) Config{generate.CrashConfig, fixedTimingConfig}).Draw(t, "config")(simtestutil.RapidRand(t))
		a := simtestutil.NewWorld(t, c)
		c.Schedule = nil
		b := simtestutil.NewWorld(t, c)
		for i, s := range a.Config().Schedule {
			b.RunUntil(s.At - 1)
			b.Driver().Reschedule(a.Config().Schedule[:i+1])
		}

		a.RunUntil(generate.FaultPeriod + unit.Second)
		b.RunUntil(generate.FaultPeriod + unit.Second)
		if a.Hash() != b.Hash() || a.Steps() != b.Steps() {
			t.Errorf("%d events, hash %x; rescheduled %d events, hash %x", a.Steps(), a.Hash(), b.Steps(), b.Hash())
		}
	})
}

// Different seeds give different runs.
func TestSeedMatters(t *testing.T) {
	c := DefaultConfig(3)
	d := c
	d.Seed = 1
	if simtestutil.HashAfter(t, c) == simtestutil.HashAfter(t, d) {
		t.Error("two seeds give one run")
	}
}

// withClient returns a change of a configuration that adds one client.
func withClient(change func(*Client)) func(*Config) {
	return func(c *Config) {
		c.Clients = []Client{{Name: "a", Timeout: unit.Second, Manual: true}}
		change(&c.Clients[0])
	}
}

func TestNewRejectsInvalidConfig(t *testing.T) {
	tests := []struct {
		want   string
		change func(*Config)
	}{
		{"raftsim: members: 0 is not between 1 and 9", func(c *Config) { c.Members = 0 }},
		{"raftsim: members: 10 is not between 1 and 9", func(c *Config) { c.Members = 10 }},
		{"raftsim: clients: 1001 have a workload or a watch, but the limit is 1000", func(c *Config) {
			c.Clients = nil
			for i := range MaxClients + 1 {
				c.Clients = append(c.Clients, Client{Name: fmt.Sprint(i), Timeout: 1, Watch: &action.Watch{Span: kv.Prefix("k")}})
			}
		}},
		{"raftsim: network drop: 1000001 millionths are more than 100%", func(c *Config) { c.Network.Drop = unit.Always + 1 }},
		{"raftsim: network latency: a message takes at least 1000 ns", func(c *Config) { c.Network.Latency.Min = 0 }},
		{"raftsim: disk sync: 2 to 1 ns is not a range between 0 and 1 h", func(c *Config) { c.Disk.Sync = unit.Range{Min: 2, Max: 1} }},
		{"raftsim: timing: the heartbeat interval must be at least 1ms and less than the shortest election timeout", func(c *Config) { c.Timing.Heartbeat = 0 }},
		{`raftsim: client "": the name must be set and unique`, func(c *Config) { c.Clients = []Client{{}} }},
		{"raftsim: client a: timeout: 0 ns is not between 1 ns and 1 h", func(c *Config) { c.Clients = []Client{{Name: "a"}} }},
		{"raftsim: client a: nothing to do: set Workload, Watch, or Manual", withClient(func(c *Client) { c.Manual = false })},
		{"raftsim: client a: manual: a manual client has neither a workload nor a watch", withClient(func(c *Client) { c.Workload = &simtestutil.Putter{Key: "k"} })},
		{"raftsim: client a: watch: a client can't have both a watch and a workload", withClient(func(c *Client) {
			c.Manual = false
			c.Watch = &action.Watch{}
			c.Workload = &simtestutil.Putter{Key: "k"}
		})},
		{"raftsim: client a: watch: start: revision -1 is negative", withClient(func(c *Client) {
			c.Manual = false
			c.Watch = &action.Watch{Span: kv.Prefix(""), Start: -1}
		})},
		{"raftsim: client a: watch: the range contains no key", withClient(func(c *Client) {
			c.Manual = false
			c.Watch = &action.Watch{Key: "b", End: "a"}
		})},
		{"raftsim: client a: watch: window: -1 is not between 0 and 1048576", withClient(func(c *Client) {
			c.Manual = false
			c.Watch = &action.Watch{Span: kv.Prefix(""), Window: -1}
		})},
		{"raftsim: client a: think: 2 to 1 ns is not a range between 0 and 1 h", withClient(func(c *Client) { c.Think = unit.Range{Min: 2, Max: 1} })},
		{"raftsim: client a: retries: -1 is not between 0 and 1000", withClient(func(c *Client) { c.Retries = -1 })},
		{"raftsim: client a: entry: member S4 does not exist: the members are S1 to S3", withClient(func(c *Client) { c.Endpoint = 4 })},
		{"raftsim: rules: Client is not set: use StandardRules", func(c *Config) { c.Rules.Client = ClientRules{} }},
		{`raftsim: schedule: client "x" does not exist`, func(c *Config) {
			c.Schedule = []action.Scheduled{{At: 0, Action: action.PauseClient{Client: "x", For: unit.Second}}}
		}},
		{"raftsim: schedule: pause of client a: 0 ns is not between 1 ns and 1 h", func(c *Config) {
			withClient(func(*Client) {})(c)
			c.Schedule = []action.Scheduled{{At: 0, Action: action.PauseClient{Client: "a"}}}
		}},
		{"raftsim: schedule: the time -1 ns is negative", func(c *Config) { c.Schedule = []action.Scheduled{{At: -1, Action: action.Restart{}}} }},
		{"raftsim: schedule: action &action.Crash{…} is a pointer: pass the value action.Crash{…}", func(c *Config) {
			c.Schedule = []action.Scheduled{{At: 5, Action: &action.Crash{Member: 1}}}
		}},
		{"raftsim: schedule: no member is named: set it to action.Leader or a number from 1 to 3", func(c *Config) {
			c.Schedule = []action.Scheduled{{At: 5, Action: action.Crash{}}}
		}},
		{"raftsim: schedule: the action at 5 ns is missing", func(c *Config) { c.Schedule = []action.Scheduled{{At: 5}} }},
		{"raftsim: schedule: member S4 does not exist: the members are S1 to S3", func(c *Config) { c.Schedule = []action.Scheduled{{At: 0, Action: action.Crash{Member: 4}}} }},
		{"raftsim: schedule: S2 is in both groups", func(c *Config) {
			c.Schedule = []action.Scheduled{{At: 0, Action: action.Partition{A: []action.Target{1, 2}, B: []action.Target{2}}}}
		}},
		{"raftsim: schedule: partition: no member is named", func(c *Config) { c.Schedule = []action.Scheduled{{At: 0, Action: action.Partition{}}} }},
		{`raftsim: schedule: client "x" does not exist`, func(c *Config) {
			c.Schedule = []action.Scheduled{{At: 0, Action: action.Invoke{Client: "x", Member: 1, Request: kv.Get("k")}}}
		}},
		{"raftsim: replica: raft: Config.Rules must be set; see StandardRules", func(c *Config) { c.Rules.Raft = raft.Rules{} }},
	}

	for _, test := range tests {
		c := DefaultConfig(3)
		test.change(&c)
		if _, err := New(c); err == nil || err.Error() != test.want {
			t.Errorf("New: %v; want %s", err, test.want)
		}
	}
}

// Our core behaves the same behind the interface. But a world with a replaced core can't be
// cloned.
func TestCore(t *testing.T) {
	for seed := range uint64(3) {
		c := longStressConfig(seed, 10*unit.Second)
		own := simtestutil.NewWorld(t, c)
		own.RunUntil(10 * unit.Second)
		c.Core = func(config raft.Config, base raft.Base, tail []raft.Record, incarnation raft.Incarnation) (replica.Core, error) {
			return raft.Restore(config, base, tail, incarnation)
		}

		other := simtestutil.NewWorld(t, c)
		other.RunUntil(10 * unit.Second)
		if own.Hash() != other.Hash() || own.Steps() == 0 {
			t.Errorf("seed %d: %d events with hash %x, behind the interface %d with %x", seed, own.Steps(), own.Hash(), other.Steps(), other.Hash())
		}
		if other.Clone() != nil {
			t.Error("a world with a custom core was cloned")
		}
	}
}

// An action added by Schedule gives the same run as one that was in Config.Schedule from the start.
func TestSchedule(t *testing.T) {
	c := DefaultConfig(3)
	c.Schedule = []action.Scheduled{{At: 100 * unit.Millisecond, Action: action.Timeout{Member: 1}}, {At: 2 * unit.Second, Action: action.Settle{Within: 10 * unit.Second}}}
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}

	w.RunUntil(300 * unit.Millisecond)
	partition := action.Scheduled{At: 500 * unit.Millisecond, Action: action.Partition{A: []action.Target{1}}}
	if err := w.Schedule(partition); err != nil {
		t.Fatal(err)
	}

	for _, wrong := range []action.Scheduled{
		{At: 300 * unit.Millisecond, Action: action.Crash{Member: 1}}, {At: 400 * unit.Millisecond, Action: nil}, {At: 400 * unit.Millisecond, Action: action.Crash{Member: 9}},
	} {
		if w.Schedule(wrong) == nil {
			t.Errorf("%v was accepted", wrong)
		}
	}

	w.RunUntil(5 * unit.Second)

	again, err := New(w.Config())
	if err != nil {
		t.Fatal(err)
	}
	again.RunUntil(5 * unit.Second)
	if again.Hash() != w.Hash() || len(w.Config().Schedule) != 3 || w.Config().Schedule[1].At != partition.At {
		t.Errorf("hash %x, and from its own configuration %x; schedule %v", w.Hash(), again.Hash(), w.Config().Schedule)
	}
}

// A message can be found by its number as long as it is in flight.
func TestMessageName(t *testing.T) {
	w, err := New(DefaultConfig(3))
	if err != nil {
		t.Fatal(err)
	}

	for len(w.Inspector().InFlight()) == 0 {
		w.Step()
	}
	f := w.Inspector().InFlight()[0]
	if name, ok := w.Inspector().MessageName(uint64(f.ID)); !ok || name != f.Name {
		t.Errorf("message %d is %v, %v, and not %v", f.ID, name, ok, f.Name)
	}

	w.RunUntil(f.Arrives)
	if name, ok := w.Inspector().MessageName(uint64(f.ID)); ok {
		t.Errorf("%v was delivered but is still in flight", name)
	}
}

// A run that is controlled by calls is equal to a run with the resulting schedule, even if the
// world is cloned in between.
func TestDoEqualsSchedule(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rng := simtestutil.RapidRand(t)
		c := generate.CrashConfig(rng)
		c.Clients = append(c.Clients, Client{Name: "manual", Manual: true, Timeout: 300 * unit.Millisecond})
		actions := append(slices.Clip(c.Schedule), action.Scheduled{Action: action.Reconfigure{Add: []action.Target{action.Target(c.Members + 1)}}})
		c.Schedule = c.Schedule[:rng("scheduled", len(c.Schedule))]
		w := simtestutil.NewWorld(t, c)
		for range rapid.IntRange(1, 10).Draw(t, "calls") {
			switch rng("call", 4) {
			case 0, 1:
				act := actions[rng("action", len(actions))].Action
				if rng("cloned", 3) == 0 {
					if err := w.Clone().Do(action.Heal{}); err != nil {
						t.Fatal(err)
					}
				}
				if err := w.Do(act); err != nil && !errors.Is(err, ErrSkipped) {
					t.Fatalf("%v: %v", act, err)
				}
			case 2:
				_, err := w.Send("manual", action.Leader, kv.PutRequest{Key: "k", Value: strconv.Itoa(w.Record().NumOps())})
				if op := lastOp(w, "manual"); (err == nil) != (op.Outcome == linearize.Completed) {
					t.Fatalf("%v, and it was %v", err, op.Outcome)
				}
			case 3:
				w.Run(unit.Time(rng("run", 1000)) * unit.Millisecond)
			}
		}

		w.Run(0) // Send can return between two steps with the same time
		again := simtestutil.NewWorld(t, w.Config())
		again.RunUntil(w.Now())
		if again.Hash() != w.Hash() || again.Steps() != w.Steps() {
			t.Fatalf("%d events, hash %x; by schedule %d, %x", w.Steps(), w.Hash(), again.Steps(), again.Hash())
		}
		if v := check.Run(w); v.Result != linearize.Linearizable { // random faults can be impossible
			t.Fatal(v)
		}
	})
}

// lastOp returns the last operation of a client.
func lastOp(w *World, client string) (last record.Op) {
	for i := range w.Record().NumOps() {
		if op := w.Record().Op(i); op.Name == client {
			last = op
		}
	}
	return last
}
