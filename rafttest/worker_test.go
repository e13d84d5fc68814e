package rafttest

import "testing"

func TestStallBetweenRuns(t *testing.T) {
	lines := []workerRecord{{Seed: 3, StartedMembers: 3}, {Seed: 3}, {Stall: "stalled"}}
	r := collectResults(workerTask{From: 3, To: 9}, lines, nil)
	if r.stall != "stalled" || r.nextSeed != 4 || len(r.findings) != 0 {
		t.Errorf("got %+v, want a stall before seed 4", r)
	}
}
