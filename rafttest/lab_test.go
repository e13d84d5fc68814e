package rafttest

import (
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/depth"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/kv"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

func TestLabKV(t *testing.T) {
	t.Run("2018", func(t *testing.T) { Run(t, LabKV(kv.StartKVServer, kv.MakeClerk), Seeds(depth.Count(2, 8))) })
	t.Run("2025", func(t *testing.T) { Run(t, LabKV(kv.StartServices, kv.MakeVersionClerk), Seeds(depth.Count(2, 8))) })
}

// Each injected mistake must be found, and named if the history shows it. With -short, only one is tested.
func TestLabKVMistakes(t *testing.T) {
	for _, test := range []struct {
		mistake   kv.Mistake
		snapshots bool
		want      string
	}{
		{kv.NoDeduplication, false, "a request is applied twice"},
		{kv.SessionsNotInSnapshot, true, "a request is applied twice"},
		{kv.ReadsFromMemory, false, "a stale read"},
		{kv.AckBeforeCommit, false, "is then missing"},
		{kv.EntryNotCompared, false, ""},
	} {
		if testing.Short() && test.mistake != kv.NoDeduplication {
			continue
		}
		t.Run(string(test.mistake), func(t *testing.T) {
			f := firstFinding(t, LabKV(kv.StartWithMistake(test.mistake), kv.MakeClerk), test.snapshots, test.want != "")
			if f.Property != "Linearizability" || !strings.Contains(f.Mistake, test.want) {
				t.Errorf("found %s: %s\nThe mistake is %q, want %q", f.Property, f.Summary, f.Mistake, test.want)
			}
		})
	}
}

// firstFinding runs seeds until one has a finding. If named is set, it must name a mistake.
func firstFinding(t *testing.T, start Start, snapshots, named bool) *trace.Finding {
	t.Helper()
	const maxSeeds = 60
	for seed := range uint64(maxSeeds) {
		plan := faults.Generate(seed, 0)
		plan.Faults = slices.DeleteFunc(plan.Faults, func(f faults.Fault) bool { return f.Action == faults.Snapshots && !snapshots })
		run, err := simulate(t, start, seed, plan, func(*cluster) {})
		if err != nil {
			t.Fatal(err)
		}
		if run.Finding != nil && (run.Finding.Mistake != "" || !named) {
			t.Logf("seed %d: %s", seed, run.Finding.Summary)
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
