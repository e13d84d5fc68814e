package rafttest

import (
	"testing"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// TraceOf runs a seed in this process and returns its trace.
func TraceOf(t *testing.T, start Start, seed uint64) *trace.Run {
	t.Helper()
	run, err := simulate(t, start, seed, faults.Generate(seed, 0), func(*cluster) {})
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// Progress returns the number that the watchdog expects to change.
var Progress = progress.Load

// MaxShrinkTime limits the shrinking.
var MaxShrinkTime = maxShrinkTime
