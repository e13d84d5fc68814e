package rafttest

import (
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/kv"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

func TestLabKV(t *testing.T) {
	t.Run("2018", func(t *testing.T) { Run(t, LabKV(kv.StartKVServer, kv.MakeClerk), Seeds(8)) })
	t.Run("2025", func(t *testing.T) { Run(t, LabKV(kv.StartServices, kv.MakeVersionClerk), Seeds(8)) })
}

// TestLabKVMistakes looks for all mistakes, or with -short only for two.
func TestLabKVMistakes(t *testing.T) {
	for _, test := range []struct {
		mistake   kv.Mistake
		snapshots bool
		want      string
	}{
		{kv.NoTable, false, "a request is applied twice"},
		{kv.TableNotInSnapshot, true, "after a snapshot, the service no longer knows"},
		{kv.ReadsFromMemory, false, "reads don't go through the log"},
		{kv.AnswersAtOnce, false, "a request is answered before it is committed"},
		{kv.AnyEntry, false, "a client gets the answer of another entry"},
	} {
		if testing.Short() && test.mistake != kv.NoTable && test.mistake != kv.ReadsFromMemory {
			continue
		}
		t.Run(string(test.mistake), func(t *testing.T) {
			f := firstFinding(t, LabKV(kv.With(test.mistake), kv.MakeClerk), test.snapshots)
			if f.Property != "Linearizability" || !strings.Contains(f.Mistake, test.want) {
				t.Errorf("found %s: %s\nThe mistake is %q, and should be %q", f.Property, f.Sentence, f.Mistake, test.want)
			}
		})
	}
}

// firstFinding makes runs until one finds something.
func firstFinding(t *testing.T, start Start, snapshots bool) *trace.Finding {
	t.Helper()
	const most = 60
	for seed := range uint64(most) {
		plan := faults.Draw(seed, 0)
		plan.Faults = slices.DeleteFunc(plan.Faults, func(f faults.Fault) bool { return f.Do == faults.Snapshots && !snapshots })
		run, err := bubble(t, start, seed, plan, func(*cluster) {})
		if err != nil {
			t.Fatal(err)
		}
		if run.Finding != nil {
			t.Logf("seed %d: %s", seed, run.Finding.Sentence)
			return run.Finding
		}
	}
	t.Fatalf("%d runs have found nothing", most)
	return nil
}

func TestLabReportsUnusableFunctions(t *testing.T) {
	for want, start := range map[string]Start{"rafttest.Labrpc takes": Labrpc(nil), "rafttest.LabKV takes": LabKV(nil, nil)} {
		_, err := bubble(t, start, 0, faults.Plan{Members: 3}, func(*cluster) {})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want %q", err, want)
		}
	}
}
