package raftsim

import (
	"errors"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Each check is proven by a violation that it finds: a rule of the paper is replaced, and rough
// runs are tried until the property is violated that the rule protects.
//
// Two rules are missing here, because their violations are rare: MayCommit needs Figure 8 with
// slow disks in exactly the right places, and CommitBound an empty message between others.
// Package raft has transcripts for both.
func TestReplacedRules(t *testing.T) {
	tests := []struct {
		name   string
		change func(*raft.Rules)
		breaks string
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
			const seeds = 400
			for seed := range uint64(seeds) {
				c := roughConfig(seededDice(seed))
				test.change(&c.Rules.Raft)
				if breaks(t, c) != test.breaks {
					continue
				}
				c.Rules = StandardRules()
				if got := breaks(t, c); got != "" {
					t.Errorf("seed %d breaks %s with the right rules", seed, got)
				}
				return
			}
			t.Errorf("%d runs did not break %s", seeds, test.breaks)
		})
	}
}

// breaks runs a configuration and returns the name of the violated property, or "".
func breaks(t *testing.T, c Config) string {
	w := newWorld(t, c)
	w.RunUntil(rough + unit.Second)
	if v := w.Violation(); v != nil {
		told := slices.ContainsFunc(w.Events(), func(e trace.Event) bool { return e.Kind == trace.PropertyViolated && errors.Is(e.Err, v) })
		if !told {
			t.Errorf("the trace does not tell that %s broke", v.Property)
		}
		if _, more := w.NextStepTime(); more {
			t.Error("the run goes on after a violation")
		}
		return v.Property
	}
	if kvcheck.Check(w.History(), linearize.Options{}).Result == linearize.Violation {
		return "linearizability"
	}
	return ""
}
