package rafttest

import (
	"testing"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
)

// HashOf runs a seed in this process and returns the run's hash.
func HashOf(t *testing.T, start Start, seed uint64) string {
	t.Helper()
	run, err := simulate(t, start, seed, faults.Generate(seed, 0), func(*cluster) {})
	if err != nil {
		t.Fatal(err)
	}
	return run.Hash
}
