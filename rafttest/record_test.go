package rafttest

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// The period of a fault is what has happened, not what was planned.
func TestFaultPeriods(t *testing.T) {
	plan := faults.Plan{Members: 3, Faults: []faults.Fault{
		{Number: 1, Action: faults.CrashAll, After: 1, For: 8},
		{Number: 2, Action: faults.CrashAll, After: 2, For: 1},
		{Number: 3, Action: faults.Duplicate, After: 4, For: 2 * faults.PhaseLength},
		{Number: 4, Action: faults.Isolate, After: 2.5, For: 3},
	}}

	run, err := simulate(t, Labrpc(mutex.Make), 0, plan, func(*cluster) {})
	if err != nil {
		t.Fatal(err)
	}

	isolation := run.Faults[2]
	run.ClipFaults()

	long, short, duplication := run.Faults[0], run.Faults[1], run.Faults[3]
	if (long.To - short.To).Abs() > time.Microsecond {
		t.Errorf("members restart at %v, but are said to be down until %v", short.To, long.To)
	}
	if got := run.Faults[2].To; got != isolation.To {
		t.Errorf("the isolation ends at %v, want %v: a restart does not end it", got, isolation.To)
	}

	recovery := slices.IndexFunc(run.Events, func(e *trace.Event) bool { return e.Kind == trace.AllFaultsEnded })
	if want := run.Events[recovery].At; duplication.To != want {
		t.Errorf("all faults end at %v, but one is said to last until %v", want, duplication.To)
	}
}

// Reading variables does not change a run, and each event of a finding is the recorded one.
func TestFindingsQuoteTheRun(t *testing.T) {
	for seed, mistake := range map[uint64]rafts.Mistake{5: rafts.OldTermCommit, 7: rafts.VoteNotSaved, 21: rafts.LogNotSaved} {
		start := Labrpc(mutex.MakeWithMistake(mistake))
		plain := TraceOf(t, start, seed)
		for ; plain.Finding == nil && seed < 500; plain = TraceOf(t, start, seed) {
			seed += 32 // the same sequence of faults
		}

		run, err := simulate(t, start, seed, faults.Generate(seed, 0), func(c *cluster) { c.inspects = true })
		if err != nil || run.Finding == nil || run.Hash != plain.Hash {
			t.Fatalf("%s: error %v, finding %v, hashes %s and %s", mistake, err, run.Finding, run.Hash, plain.Hash)
		}
		if len(run.Finding.Events) == 0 {
			t.Errorf("%s: the finding quotes no event", mistake)
		}
		for _, f := range append(run.Deviations, run.Finding) {
			for _, e := range f.Events {
				if e.Request != nil {
					e.Entry = nil
				}
				if recorded := run.Events[e.Number-1]; !reflect.DeepEqual(e, recorded) {
					t.Errorf("%s: %v is quoted as %v", mistake, recorded, e)
				}
			}
		}
	}
}
