package integration

import (
	"errors"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Each check must be able to fail: the test replaces a rule of the paper, and tries random runs with faults until the
// property that the rule protects is violated.
//
// Two rules are missing here, because their violations are rare: MayCommit needs Figure 8 with
// slow disks in exactly the right places, and CommitBound an empty message between others.
// Package raft has transcripts for both.
func TestReplacedRules(t *testing.T) {
	tests := []struct {
		name     string
		change   func(*raft.Rules)
		violates string
	}{
		{"half is a quorum", func(r *raft.Rules) {
			r.IsQuorum = func(votes, voters int) bool { return votes >= voters/2 }
		}, "CommittedIsDurable"},
		{"one is a quorum", func(r *raft.Rules) {
			r.IsQuorum = func(votes, _ int) bool { return votes > 0 }
		}, "ElectionSafety"},
		{"any log is up to date", func(r *raft.Rules) {
			r.UpToDate = func(_, _ raft.Position) bool { return true }
		}, "LeaderCompleteness"},
		{"the longer log is up to date", func(r *raft.Rules) {
			r.UpToDate = func(candidate, own raft.Position) bool { return candidate.Index >= own.Index }
		}, "LeaderCompleteness"},
		{"votes for everybody", func(r *raft.Rules) {
			r.MayGrantVote = func(_, _ raft.ID) bool { return true }
		}, "OneVote"},
		{"conflicts stay", func(r *raft.Rules) {
			r.MustTruncate = func(_, _ raft.Term) bool { return false }
		}, "LogMatching"},
		{"conflicts stay, and are applied", func(r *raft.Rules) {
			r.MustTruncate = func(_, _ raft.Term) bool { return false }
		}, "StateMachineSafety"},
		{"every append truncates", func(r *raft.Rules) {
			r.MustTruncate = func(_, _ raft.Term) bool { return true }
		}, "CommittedIsKept"},
		{"a new leader reads at once", func(r *raft.Rules) {
			r.MayRead = func(_, _ raft.Term) bool { return true }
		}, "linearizability"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			// Most rules fail within 100 seeds. "The longer log is up to date" needs a deposed leader with a longer log
			// to win an election, which can take over 1,000, and each change of the simulator shuffles the runs.
			// To save time, its search begins at the seed that last found it.
			const seeds = 2000
			first := map[string]uint64{"the longer log is up to date": 2283}[test.name]
			for seed := first; seed < first+seeds; seed++ {
				c := generate.CrashConfig(mix.NewSource(seed))
				test.change(&c.Rules.Raft)
				if violatedProperty(t, c) != test.violates {
					continue
				}
				t.Log("found with seed", seed)
				c.Rules = StandardRules()
				if got := violatedProperty(t, c); got != "" {
					t.Errorf("seed %d violates %s with the standard rules", seed, got)
				}
				return
			}
			t.Errorf("%d runs did not violate %s", seeds, test.violates)
		})
	}
}

// violatedProperty runs a configuration and returns the name of the violated property, or "".
func violatedProperty(t *testing.T, c Config) string {
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(generate.FaultPeriod + unit.Second)
	if v := w.Violation(); v != nil {
		traced := slices.ContainsFunc(w.Events(), func(e trace.Event) bool { return e.Kind == trace.PropertyViolated && errors.Is(e.Err, v) })
		if !traced {
			t.Errorf("the trace lacks the violation of %s", v.Property)
		}
		if _, more := w.NextStepTime(); more {
			t.Error("the run continues after a violation")
		}
		return v.Property
	}
	if kvcheck.Check(w.History(), linearize.Options{}).Result == linearize.Violation {
		return "linearizability"
	}
	return ""
}
