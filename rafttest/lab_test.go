package rafttest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/rafttest/internal/explain"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/kv"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/labrpc"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

func TestLabKV(t *testing.T) {
	t.Run("2018", func(t *testing.T) { Run(t, LabKV(kv.StartKVServer, kv.MakeClerk), Seeds(depth.Count(2, 8))) })
	t.Run("2025", func(t *testing.T) { Run(t, LabKV(kv.StartServices, kv.MakeVersionClerk), Seeds(depth.Count(2, 8))) })
}

// Each injected mistake must be found.
func TestLabKVMistakes(t *testing.T) {
	for _, test := range []struct {
		mistake   kv.Mistake
		snapshots bool
	}{
		{kv.NoDeduplication, false},
		{kv.SessionsNotInSnapshot, true},
		{kv.ReadsFromMemory, false},
		{kv.AckBeforeCommit, false},
		{kv.EntryNotCompared, false},
	} {
		t.Run(string(test.mistake), func(t *testing.T) {
			f := firstFinding(t, LabKV(kv.StartWithMistake(test.mistake), kv.MakeClerk), test.snapshots)
			if f.Property != trace.Linearizability {
				t.Errorf("found %+v", f)
			}
		})
	}
}

// firstFinding runs seeds until one has a finding.
func firstFinding(t *testing.T, start Start, snapshots bool) *trace.Finding {
	t.Helper()
	const maxSeeds = 60
	for seed := range uint64(maxSeeds) {
		plan := faults.Generate(seed, 0)
		plan.Faults = slices.DeleteFunc(plan.Faults, func(f faults.Fault) bool { return f.Action == faults.Snapshots && !snapshots })
		run, err := simulate(t, start, seed, plan, func(*cluster) {})
		if err != nil {
			t.Fatal(err)
		}
		if run.Finding != nil {
			t.Log(explain.Text(run))
			return run.Finding
		}
	}
	t.Fatalf("%d runs have found nothing", maxSeeds)
	return nil
}

func TestLabReportsUnusableFunctions(t *testing.T) {
	for want, start := range map[string]Start{"rafttest.Labrpc takes": Labrpc(nil), "rafttest.LabKV takes": LabKV(nil, nil)} {
		_, err := simulate(t, start, 0, faults.Plan{Members: 3}, func(*cluster) {})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want %q", err, want)
		}
	}
}

// deafClerk repeats each Get forever, whatever the replies say.
type deafClerk struct {
	*kv.Clerk
	pause time.Duration
}

func (c deafClerk) Get(key string) string {
	for {
		c.Clerk.Get(key)
		time.Sleep(c.pause)
	}
}

// A stuck client is not reported as a stuck Raft, whether or not it still sends requests.
func TestStuckClient(t *testing.T) {
	goruntime.SkipIfUnknown(t)
	for _, pause := range []time.Duration{5 * time.Second, time.Hour} {
		start := LabKV(kv.StartKVServer, func(ends []*labrpc.ClientEnd) Clerk {
			return deafClerk{kv.MakeClerk(ends), pause}
		})
		run, err := simulate(t, start, 0, faults.Plan{Members: 3}, func(c *cluster) { c.inspects = true })
		if err != nil || run.Finding == nil {
			t.Fatalf("got the error %v, and no finding", err)
		}

		want := `(?s)^ClientProgress is violated.*a call begins: client .: Get.*` +
			`client . gets member .'s reply {[^\n]*Done:true[^\n]* to Do{[^\n]*Kind:Get`
		if slices.ContainsFunc(run.Events, func(e *trace.Event) bool { return e.Changes != nil }) { // not with -race
			want += `.*of client . waits or sleeps here:\n[^\n]*lab_test.go:\d+ in Get`
		}
		if text := explain.Text(run); !regexp.MustCompile(want).MatchString(text) {
			t.Errorf("want %s:\n%s", want, text)
		}
	}
}

// Clients are not blamed for a cluster that has no leader.
func TestLeaderlessService(t *testing.T) {
	run, err := simulate(t, LabKV(kv.StartKVServer, kv.MakeClerk), 0, faults.Plan{Members: 3}, func(c *cluster) {
		var crashLeaders func()
		crashLeaders = func() {
			if leader := c.checker.Leader(); c.recovery.start > 0 && leader >= 0 {
				c.crash(c.members[leader])
			}
			c.after(10*time.Millisecond, crashLeaders)
		}
		crashLeaders()
	})
	if err != nil || run.Finding == nil || run.Finding.Property != trace.Liveness {
		t.Errorf("got the error %v and the finding %+v, want Liveness", err, run.Finding)
	}
}
