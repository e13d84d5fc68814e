package integration

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Pauses of clients do not weaken any guarantee: operations are executed one after the other,
// and in the end all have a response.
func TestClientPausesWithFaults(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rng := simtestutil.RapidRand(t)
		c := generate.CrashConfig(rng)
		for at := unit.Time(0); at < generate.FaultPeriod; at += unit.Time(1+rng("interval", 600)) * unit.Millisecond {
			a := action.PauseClient{Client: c.Clients[rng("client", len(c.Clients))].Name, For: unit.Time(1+rng("pause", 1000)) * unit.Millisecond}
			c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: a})
		}

		w := simtestutil.NewWorld(t, c)
		half := unit.Time(rapid.Int64Range(0, int64(generate.FaultPeriod)).Draw(t, "half"))
		w.RunUntil(half)
		clone := w.Clone()
		missing := "?"
		for at := generate.FaultPeriod; at <= generate.FaultPeriod+60*unit.Second && missing != "" && w.Violation() == nil; at += unit.Second {
			w.RunUntil(at)
			missing = whyNotConverged(w)
		}
		if w.Violation() != nil || missing != "" {
			t.Fatal(w.Violation(), missing)
		}

		clone.RunUntil(w.Now())
		if clone.Hash() != w.Hash() {
			t.Errorf("the clone of %d ns diverged", half)
		}
		simtestutil.CheckHistory(t, w)
	})
}

// Retries according to the rule are always safe.
func TestRetriesWithFaults(t *testing.T) {
	retries, lost := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		c := generate.CrashConfig(simtestutil.RapidRand(t))
		for i := range c.Clients {
			c.Clients[i].Retries = 5
		}

		w := simtestutil.NewWorld(t, c)
		w.RunUntil(generate.FaultPeriod + unit.Second)
		if w.Violation() != nil {
			t.Fatal(w.Violation())
		}
		simtestutil.CheckHistory(t, w)

		for i := range w.Record().NumOps() {
			retries += w.Record().Op(i).Retries
			if w.Record().Op(i).Effect.ReappliedAt != 0 {
				lost++
			}
		}
	})
	if retries == 0 || lost != 0 {
		t.Errorf("%d retries, %d operations applied twice", retries, lost)
	}
}

// Equal stores never raise the alarm, whatever else happens.
func TestCorruptCheckWithFaults(t *testing.T) {
	for seed := range uint64(100) {
		c := generate.StressConfig(mix.NewSource(seed))
		c.CorruptCheckTime = 20 * unit.Millisecond
		w := runStress(t, c)
		for _, id := range w.MemberIDs() {
			if r := w.Replica(id); r != nil && len(r.Machine().Alarms()) > 0 {
				t.Errorf("seed %d: %v", seed, r.Machine().Alarms())
				break
			}
		}
	}
}

// addDiskCopies adds CopyDisk and RevertDisk actions to a schedule.
func addDiskCopies(rng mix.Source, c *Config) {
	var list []action.Scheduled
	for _, s := range c.Schedule {
		member := action.Target(1 + rng("member", c.Members))
		switch rng("copy", 5) {
		case 0:
			list = append(list, action.Scheduled{At: s.At, Action: action.CopyDisk{Member: member}})
		case 1:
			list = append(list, action.Scheduled{At: s.At, Action: action.RevertDisk{Member: member}}, action.Scheduled{At: s.At, Action: action.Restart{Member: member}})
		}
		list = append(list, s)
	}
	c.Schedule = list
}

// Reverting a member's disk to an old copy loses nothing that the cluster needs, even combined with other faults.
func TestOldCopiesWithFaults(t *testing.T) {
	seen := map[trace.Kind]int{}
	for seed := range uint64(100) {
		rng := mix.NewSource(seed)
		c := generate.StressConfig(rng)
		addDiskCopies(rng, &c)
		w := simtestutil.NewWorld(t, c)
		for w.Violation() == nil && w.Now() <= generate.FaultPeriod+generate.SettleTimeout && !w.HasFinishedSettling() {
			w.Step()
			for _, e := range w.Events() {
				seen[e.Kind]++
			}
		}
		if w.Violation() != nil {
			t.Fatalf("seed %d: %v", seed, w.Violation())
		}
		simtestutil.CheckHistory(t, w)
	}

	if seen[trace.DataLossUndetected] == 0 || seen[trace.FaultSkipped] == 0 {
		t.Errorf("%d losses were tolerated and %d undone; want both", seen[trace.DataLossUndetected], seen[trace.FaultSkipped])
	}
}
