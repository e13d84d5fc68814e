package rafttest_test

import (
	"testing"

	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/peers"
)

// A fixed sequence of faults must turn the mistake that it aims at into a violation, and must not fail a correct Raft.
func TestSequences(t *testing.T) {
	for seed, mistake := range map[uint64]rafts.Mistake{
		5: rafts.OldTermCommit, 7: rafts.VoteNotSaved, 15: rafts.OldVotes, 21: rafts.LogNotSaved,
	} {
		if f := rafttest.TraceOf(t, peers.Start(mistake), seed).Finding; !f.IsViolation() {
			t.Errorf("seed %d with %s: got %+v, want a violation", seed, mistake, f)
		}
		if f := rafttest.TraceOf(t, peers.Start(rafts.None), seed).Finding; f != nil {
			t.Errorf("seed %d with a correct Raft: %+v", seed, f)
		}
	}
}
