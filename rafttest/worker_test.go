package rafttest

import (
	"testing"

	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

func TestStallBetweenRuns(t *testing.T) {
	lines := []workerRecord{{Seed: 3, StartedMembers: 3}, {Seed: 3}, {Stall: "stalled"}}
	r := collectResults(workerTask{From: 3, To: 9}, lines, "")
	if r.stall != "stalled" || r.nextSeed != 4 || len(r.findings) != 0 {
		t.Errorf("got %+v, want a stall before seed 4", r)
	}
}

// A failure ends the batches after its seed, but not those before it, which may have a lower failing seed.
func TestFailureSupersedesLaterBatches(t *testing.T) {
	s := &seedSearch{dir: t.TempDir(), suite: seedtest.NewSuite[*result](seedtest.Plan{})}
	isSuperseded := func(from uint64) bool {
		return (&workerTask{From: from, Dir: s.dir}).isSuperseded()
	}

	s.addFinding(&trace.Run{Seed: 20, Finding: &trace.Finding{Property: trace.SingleVote}})
	if isSuperseded(40) {
		t.Error("a warning has ended a batch")
	}
	s.addFinding(&trace.Run{Seed: 20 + faults.FollowUp, Finding: &trace.Finding{}})
	if isSuperseded(0) || isSuperseded(20) || !isSuperseded(40) {
		t.Error("want only the batch after seed 20 to end")
	}
}
