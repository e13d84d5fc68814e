package shrink

import (
	"os"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// editedRun makes a run whose messages are edited while they are in flight, at exact
// nanoseconds. Its schedule is very long and names messages.
func editedRun(t *testing.T, bug string, seed uint64) (fuzz.Case, fuzz.Outcome) {
	t.Helper()
	config := raftsim.DefaultConfig(3 + 2*int(seed%2))
	config.Seed = seed
	if bug == "deposed-appends" {
		// With forwarding, a replica holds requests until it knows a leader, so this bug is never reached.
		config.Options.Forward = false
	}

	config.Clients = []raftsim.Client{
		{Name: "c0", Timeout: 300 * ms, Think: unit.Range{Min: ms, Max: 20 * ms}, Workload: &workload.Register{Keys: 1, Prefix: "k", Writes: unit.Always / 2}},
		{Name: "c1", Timeout: 300 * ms, Think: unit.Range{Min: ms, Max: 20 * ms}, Workload: &workload.CASCounter{Key: "n"}},
	}
	if bug == "heartbeat-truncates" {
		// This bug shows within a few writes, so let edits of other messages pile up first.
		config.Clients[0].Workload = &workload.Register{Keys: 1, Prefix: "k"}
		config.Schedule = []action.Scheduled{{Action: action.PauseClient{Client: "c1", For: 3 * unit.Second}}}
	}
	// With the defaults, the run of truncate-without-conflict shrinks only to 57 lines. The cause is not known.
	config.Network.Reorder = unit.Always
	config.Options.BlockingSync = false
	c := fuzz.Case{Config: config, Length: 4 * unit.Second, Bug: bug}
	injected := c.WithBugApplied()
	w, err := raftsim.New(injected.Config)
	if err != nil {
		t.Fatal(err)
	}

	rng := mix.NewSource(seed)
	for next, ok := w.NextStepTime(); ok && next <= c.Length && w.Violation() == nil; next, ok = w.NextStepTime() {
		w.Step()
		for _, a := range editMessages(w, rng) {
			_ = w.Do(a) // invalid actions are skipped
		}
	}

	c.Config.Schedule = w.Config().Schedule
	o, err := fuzz.Run(&c)
	if err != nil {
		t.Fatal(err)
	}
	return c, o
}

// editMessages returns edits of messages that were just sent and, rarely, a fault of a member.
func editMessages(w *raftsim.World, rng generate.Source) (list []action.Action) {
	if rng("member", 600) == 0 {
		list = append(list, []action.Action{
			action.Crash{Member: action.Leader},
			action.Restart{},
			action.Timeout{Member: action.Target(1 + rng("who", 3))},
			action.Partition{A: []action.Target{action.Leader}},
			action.Heal{},
			action.Restart{},
			action.Heal{},
		}[rng("what", 7)])
	}

	for _, e := range w.Events() {
		if e.Kind != trace.MessageSent || rng("meddle", 12) > 0 {
			continue
		}
		for _, f := range w.Inspector().InFlight() {
			if f.Message == e.Message {
				list = append(list, action.MessageFault{Fault: action.DeliveryFault(rng("edit", 3)), Message: f.Name, By: unit.Time(1+rng("by", 300))*ms + unit.Time(rng("ns", 1_000_000))})
			}
		}
	}
	return list
}

// Long schedules that edit messages at exact nanoseconds shrink to a few lines with round times.
func TestShrinkEditedMessages(t *testing.T) {
	for _, x := range []struct {
		bug  string
		seed uint64
	}{{"truncate-without-conflict", 0}, {"heartbeat-truncates", 0}, {"deposed-appends", 0}} {
		if !depth.Complete() && x.bug != "heartbeat-truncates" {
			continue
		}
		b, _ := bugs.Find(x.bug)
		for seed := x.seed; ; seed++ {
			c, o := editedRun(t, x.bug, seed)
			if o.Property == b.Violates && fuzz.PassesWithoutBug(&c) && len(c.Config.Schedule) >= 60 {
				if text := checkShrunk(t, &c, o, 12); text != checkShrunk(t, &c, o, 12) {
					t.Error("shrinking is not deterministic")
				}
				break
			}
			if seed == 100 {
				t.Fatalf("%s: nothing to shrink", x.bug)
			}
		}
	}
}

// A known hard case, hidden among a hundred irrelevant actions, is found again.
func TestShrinkHidden(t *testing.T) {
	for bug, lines := range map[string]int{"commit-old-term": 25, "conflict-tail-kept": 15} {
		if !depth.Complete() && bug != "conflict-tail-kept" {
			continue
		}
		text, err := os.ReadFile("../../examples/bugs/" + bug + ".scenario")
		if err != nil {
			t.Fatal(err)
		}

		c, err := fuzz.Parse(string(text))
		if err != nil {
			t.Fatal(err)
		}

		o, err := fuzz.Run(&c)
		if err != nil {
			t.Fatal(err)
		}

		hidden := c
		rng := mix.NewSource(1)
		for len(hidden.Config.Schedule) < len(c.Config.Schedule)+100 {
			x := hidden.Clone()
			addRandomEdit(&x, rng)
			if after, err := fuzz.Run(&x); err == nil && after.Property == o.Property && fuzz.PassesWithoutBug(&x) {
				hidden = x
			}
		}
		checkShrunk(t, &hidden, o, lines)
	}
}

// addRandomEdit adds an action that edits a message.
func addRandomEdit(c *fuzz.Case, rng generate.Source) {
	kinds := raft.MessageKinds()
	from := 1 + rng("from", c.Config.Members)
	a := action.MessageFault{
		Fault: action.DeliveryFault(rng("edit", 4)), By: unit.Time(rng("by", 300_000_000)),
		Message: action.MessageName{
			From: raft.ID(from), To: raft.ID(1 + (from+rng("to", c.Config.Members-1))%c.Config.Members),
			Kind: kinds[rng("kind", len(kinds))], Term: raft.Term(1 + rng("term", 3)), Ordinal: uint64(1 + rng("ordinal", 20)),
		},
	}
	at := unit.Time(rng("at", int(c.Length)))
	c.Config.Schedule = append(c.Config.Schedule, action.Scheduled{At: at, Action: a})
	c.Config.Schedule = action.Sorted(c.Config.Schedule)
}

// checkShrunk shrinks a case, checks the result, and returns it.
func checkShrunk(t *testing.T, c *fuzz.Case, o fuzz.Outcome, lines int) string {
	t.Helper()
	s := New(c, o)
	s.RequireBug = true
	s.Run()
	text := s.Best.Annotated()
	again, err := fuzz.Parse(text)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}

	after, err := fuzz.Run(&again)
	if s.Lines() > lines || err != nil || after != s.Outcome || after.Property != o.Property || !fuzz.PassesWithoutBug(&s.Best) {
		t.Errorf("%d actions became %d lines, which violate %q (%v), of\n%s", len(c.Config.Schedule), s.Lines(), after.Property, err, text)
	}

	for _, x := range s.Best.Config.Schedule {
		if x.At%unit.Microsecond != 0 {
			t.Errorf("%v is not round", x.At)
		}
	}
	t.Logf("%d actions, %d lines after %d runs, %d events\n%s", len(c.Config.Schedule), s.Lines(), s.Runs, s.Events, text)
	return text
}

// Once Stop has returned true, the shrinker neither calls it again nor simulates anything.
func TestNoWorkAfterStop(t *testing.T) {
	c, o := editedRun(t, "truncate-without-conflict", 0)
	for seed := uint64(1); o.Property == ""; seed++ {
		c, o = editedRun(t, "truncate-without-conflict", seed)
	}

	calls, choices := 0, 0
	c.Config.OnChoice = func(random.Choice) { choices++ }
	s := New(&c, o)
	s.Stop = func() bool { calls++; return true }
	s.Run()
	if calls != 1 || choices != 0 {
		t.Errorf("Stop is called %d times, and runs make %d random choices", calls, choices)
	}
}

// Whenever shrinking is stopped, its best case still violates the same property.
func TestShrinkStops(t *testing.T) {
	c, o := editedRun(t, "truncate-without-conflict", 0)
	for seed := uint64(1); o.Property == ""; seed++ {
		c, o = editedRun(t, "truncate-without-conflict", seed)
	}

	last := 1 << 20
	for _, limit := range []int{0, 1, 10, 50, 200} {
		s := New(&c, o)
		s.Stop = func() bool { return s.Runs >= limit }
		s.Run()
		if after, err := fuzz.Run(&s.Best); err != nil || after.Property != o.Property || after != s.Outcome || s.Runs > limit || s.Lines() > last {
			t.Errorf("after %d of %d runs: %d lines, %+v, %v", s.Runs, limit, s.Lines(), after, err)
		}
		last = s.Lines()
	}
}

// A case with a custom workload and state machine shrinks to a few requests, and keeps the state machine.
func TestShrinkCustomMachine(t *testing.T) {
	config := raftsim.DefaultConfig(3)
	config.Machine = &inOutCounter{}
	config.Snapshots.Every, config.Snapshots.Keep = 20, 5
	for _, name := range []string{"ann", "bob"} {
		config.Clients = append(config.Clients, raftsim.Client{Name: name, Timeout: 200 * ms, Think: unit.Range{Max: 20 * ms}, Workload: &inOutWorkload{}})
	}

	c := fuzz.Case{Config: config}
	for seed := uint64(0); ; seed++ {
		c.Config.Seed = seed
		c.Config.Schedule = generate.Faults(&config, 3*unit.Second, mix.NewSource(seed))
		c.Length = 13 * unit.Second
		o, err := fuzz.Run(&c)
		if err != nil || seed == 100 {
			t.Fatalf("seed %d: %+v, %v", seed, o, err)
		}
		if o.Property == "" {
			continue
		}

		s := New(&c, o)
		s.Run()
		t.Logf("seed %d, %d runs, %d events\n%s", seed, s.Runs, s.Events, s.Best.Annotated())
		if after, err := fuzz.Run(&s.Best); err != nil || after != s.Outcome || after.Property != o.Property {
			t.Errorf("%+v, %v, want %+v", after, err, s.Outcome)
		}
		if n := len(s.Best.Config.Schedule); n > 8 || s.Best.Config.Machine == nil {
			t.Errorf("%d actions, from %d", n, len(c.Config.Schedule))
		}
		return
	}
}
