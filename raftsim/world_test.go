package raftsim

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// After any rough run, no property is violated, the history is linearizable, all members are
// equal, and all clients get an answer.
func TestRoughRuns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, roughConfig(rapidDice(t)))
		const patience = 60 * unit.Second
		missing := "?"
		for at := rough; at <= rough+patience && missing != "" && w.violation == nil; at += unit.Second {
			w.RunUntil(at)
			missing = unsettled(w)
		}
		if w.violation != nil {
			t.Fatal(w.violation)
		}
		if missing != "" {
			t.Errorf("%d s after the faults: %s", patience/unit.Second, missing)
		}
		checkHistory(t, w)
	})
}

// With latencies above all time-outs there may be no progress, but no property is violated.
func TestSlowNetwork(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := roughConfig(rapidDice(t))
		c.Network.Latency.Range = unit.Range{Min: action.MinLatency, Max: unit.Time(rapid.IntRange(20, 1500).Draw(t, "slowest")) * unit.Millisecond}
		w := newWorld(t, c)
		w.RunUntil(3 * rough)
		if w.violation != nil {
			t.Fatal(w.violation)
		}
		checkHistory(t, w)
	})
}

// The same configuration gives the same run, and a clone behaves like its original.
func TestDeterminism(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := roughConfig(rapidDice(t))
		a, b := newWorld(t, c), newWorld(t, c)
		half := unit.Time(rapid.Int64Range(0, int64(rough)).Draw(t, "half"))
		a.RunUntil(half)
		clone := a.Clone()
		hash := a.Hash()
		a.RunUntil(rough + unit.Second)
		if clone.Hash() != hash {
			t.Fatal("the clone moves when its original does")
		}
		clone.RunUntil(rough + unit.Second)
		b.RunUntil(rough + unit.Second)
		if a.Hash() != b.Hash() || a.Steps() != b.Steps() {
			t.Errorf("two runs of one configuration: %d events, hash %x; %d events, hash %x", a.Steps(), a.Hash(), b.Steps(), b.Hash())
		}
		if a.Hash() != clone.Hash() {
			t.Errorf("the clone of %d ns went another way", half)
		}
	})
}

// rigidConfig returns a run with many events at the same time.
func rigidConfig(roll dice) Config {
	c := roughConfig(roll)
	if roll("tie", 2) == 1 {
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
		c := rapid.SampledFrom([]func(dice) Config{roughConfig, rigidConfig}).Draw(t, "config")(rapidDice(t))
		a := newWorld(t, c)
		c.Schedule = nil
		b := newWorld(t, c)
		for i, s := range a.config.Schedule {
			b.RunUntil(s.At - 1)
			b.Reschedule(a.config.Schedule[:i+1])
		}
		a.RunUntil(rough + unit.Second)
		b.RunUntil(rough + unit.Second)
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
	if hashAfter(t, c) == hashAfter(t, d) {
		t.Error("two seeds give one run")
	}
}

// aClient returns a change of a configuration that adds one client.
func aClient(change func(*Client)) func(*Config) {
	return func(c *Config) {
		c.Clients = []Client{{Name: "a", Timeout: unit.Second, Manual: true}}
		change(&c.Clients[0])
	}
}

func TestNewRefuses(t *testing.T) {
	tests := []struct {
		want   string
		change func(*Config)
	}{
		{"raftsim: members: 0 is not between 1 and 9", func(c *Config) { c.Members = 0 }},
		{"raftsim: members: 10 is not between 1 and 9", func(c *Config) { c.Members = 10 }},
		{"raftsim: clients: 1001 are more than 1000", func(c *Config) { c.Clients = make([]Client, 1001) }},
		{"raftsim: network drop: 1000001 millionths are more than 100%", func(c *Config) { c.Network.Drop = unit.Always + 1 }},
		{"raftsim: network latency: a message takes at least 1000 ns", func(c *Config) { c.Network.Latency.Min = 0 }},
		{"raftsim: disk sync: 2 to 1 ns is not a range between 0 and 1 h", func(c *Config) { c.Disk.Sync = unit.Range{Min: 2, Max: 1} }},
		{"raftsim: timing: the heartbeat interval must be at least 1ms and less than the shortest election time-out", func(c *Config) { c.Timing.Heartbeat = 0 }},
		{`raftsim: client "": the name must be set and unique`, func(c *Config) { c.Clients = []Client{{}} }},
		{"raftsim: client a: timeout: 0 ns is not more than 0 and at most 1 h", func(c *Config) { c.Clients = []Client{{Name: "a"}} }},
		{"raftsim: client a: workload: it is missing: set Workload, Watch or Manual", aClient(func(c *Client) { c.Manual = false })},
		{"raftsim: client a: manual: a manual client has neither a workload nor a watch", aClient(func(c *Client) { c.Workload = &putter{key: "k"} })},
		{"raftsim: client a: watch: a client can't have both a watch and a workload", aClient(func(c *Client) {
			c.Manual, c.Watch, c.Workload = false, &action.Watch{}, &putter{key: "k"}
		})},
		{"raftsim: client a: watch: start: revision -1 is negative", aClient(func(c *Client) { c.Manual, c.Watch = false, &action.Watch{Span: kv.Prefix(""), Start: -1} })},
		{"raftsim: client a: watch: the range contains no key", aClient(func(c *Client) { c.Manual, c.Watch = false, &action.Watch{Span: kv.Span{Key: "b", End: "a"}} })},
		{"raftsim: client a: watch: window: -1 is not between 0 and 1048576", aClient(func(c *Client) {
			c.Manual, c.Watch = false, &action.Watch{Span: kv.Prefix(""), Window: -1}
		})},
		{"raftsim: client a: think: 2 to 1 ns is not a range between 0 and 1 h", aClient(func(c *Client) { c.Think = unit.Range{Min: 2, Max: 1} })},
		{"raftsim: client a: retries: -1 is not between 0 and 1000", aClient(func(c *Client) { c.Retries = -1 })},
		{"raftsim: client a: entry: member S4 does not exist: there are S1 to S3", aClient(func(c *Client) { c.Endpoint = 4 })},
		{"raftsim: rules: Client is not set: use StandardRules", func(c *Config) { c.Rules.Client = ClientRules{} }},
		{`raftsim: schedule: client "x" does not exist`, func(c *Config) {
			c.Schedule = []action.Scheduled{{At: 0, Action: action.PauseClient{Client: "x", For: unit.Second}}}
		}},
		{"raftsim: schedule: pause of client a: 0 ns is not more than 0 and at most 1 h", func(c *Config) {
			aClient(func(*Client) {})(c)
			c.Schedule = []action.Scheduled{{At: 0, Action: action.PauseClient{Client: "a"}}}
		}},
		{"raftsim: schedule: the time -1 ns is negative", func(c *Config) { c.Schedule = []action.Scheduled{{At: -1, Action: action.Restart{}}} }},
		{"raftsim: schedule: action &raftsim.Crash{…} is a pointer: pass the value raftsim.Crash{…}", func(c *Config) {
			c.Schedule = []action.Scheduled{{At: 5, Action: &action.Crash{Member: 1}}}
		}},
		{"raftsim: schedule: no member is named: set it to TheLeader or a number from 1 to 3", func(c *Config) {
			c.Schedule = []action.Scheduled{{At: 5, Action: action.Crash{}}}
		}},
		{"raftsim: schedule: the action at 5 ns is missing", func(c *Config) { c.Schedule = []action.Scheduled{{At: 5}} }},
		{"raftsim: schedule: member S4 does not exist: there are S1 to S3", func(c *Config) { c.Schedule = []action.Scheduled{{At: 0, Action: action.Crash{Member: 4}}} }},
		{"raftsim: schedule: S2 is in both groups", func(c *Config) {
			c.Schedule = []action.Scheduled{{At: 0, Action: action.Partition{A: []action.Target{1, 2}, B: []action.Target{2}}}}
		}},
		{"raftsim: schedule: partition: no member is named", func(c *Config) { c.Schedule = []action.Scheduled{{At: 0, Action: action.Partition{}}} }},
		{`raftsim: schedule: client "x" does not exist`, func(c *Config) {
			c.Schedule = []action.Scheduled{{At: 0, Action: action.Invoke{Client: "x", Member: 1, Request: read("k"), Then: nil, Ranged: false, JSON: false}}}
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
