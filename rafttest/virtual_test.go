package rafttest

import (
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest"
)

// When the time of go test is over, a seed has no verdict, and an earlier failure stays as it is.
func TestCutOff(t *testing.T) {
	s := testSearch{t: t, cutOff: time.Unix(1, 0)}
	if r := s.run(testTask{Seed: 7}); r.Verdict != seedtest.Undecided || !r.isCutOff || r.causes() != nil {
		t.Errorf("got %+v, want no verdict and no crash", r)
	}

	failed := &testResult{output: "no agreement"}
	if r, _, runs := s.repeat(failed); r != failed || runs != 0 {
		t.Errorf("got %+v after %d runs, want the first failure and no run", r, runs)
	}
}
