package rafttest_test

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/internal/depth"
	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/kv"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Every step of an explanation must be an event of the trace: same time, same member, same kind.
func TestStepsAreEvents(t *testing.T) {
	starts := map[string]rafttest.Start{}
	for _, m := range []rafts.Mistake{ // the others panic or deadlock, which takes a process of its own
		rafts.VoteNotSaved, rafts.TermNotSaved, rafts.LogNotSaved, rafts.OldVotes, rafts.OldTermCommit,
		rafts.TruncateAlways, rafts.LogsNotCompared, rafts.CommitBeyondMatch,
	} {
		if !testing.Short() || m == rafts.TermNotSaved || m == rafts.TruncateAlways || m == rafts.CommitBeyondMatch {
			starts[string(m)] = rafttest.Labrpc(mutex.MakeWithMistake(m))
		}
	}

	findings := depth.Count(1, 2)
	if !testing.Short() {
		for _, m := range []kv.Mistake{kv.NoDeduplication, kv.ReadsFromMemory, kv.AckBeforeCommit} {
			starts[string(m)] = rafttest.LabKV(kv.StartWithMistake(m), kv.MakeClerk)
		}
	}

	for name, start := range starts {
		t.Run(name, func(t *testing.T) {
			found := 0
			for seed := uint64(0); found < findings; seed++ {
				if seed == 500 {
					t.Fatalf("only %d findings with steps", found)
				}
				run := rafttest.TraceOf(t, start, seed)
				if run.Finding == nil || len(run.Finding.Steps) == 0 {
					continue
				}

				found++
				for _, s := range run.Finding.Steps {
					if !slices.ContainsFunc(run.Events, func(e trace.Event) bool { return describes(s, e) }) {
						t.Errorf("seed %d: the trace has no event for the step %+v", seed, s)
					}
				}
			}
		})
	}
}

// describes reports whether step s refers to event e.
func describes(s trace.Step, e trace.Event) bool {
	if e.Kind == trace.RequestArrived || e.Kind == trace.ReplyArrived {
		e.Member = e.Peer
	}
	return s.At == e.At && s.Member == e.Member && s.Kind == e.Kind
}
