package fuzz

import (
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
)

// Source is a random source: it returns a number from 0 to n-1. The label names the choice. The
// numbers come from a seed or from a fuzzer's input. 0 should be the simplest choice, because
// fuzzers minimize their input.
type Source func(label string, n int) int

// NewSource returns a source that depends only on the seed.
func NewSource(seed uint64) Source {
	state := mix.Hash(seed)
	return func(_ string, n int) int {
		state.Word(uint64(n))
		return int(state.Sum() % uint64(n))
	}
}

func (d Source) yes(label string) bool { return d(label, 2) == 1 }

// oneInThree returns true in one of three draws.
func (d Source) oneInThree(label string) bool { return d(label, 3) == 2 }

func (d Source) millis(label string, least, limit int) raftsim.Time {
	return raftsim.Time(least+d(label, limit-least+1)) * raftsim.Millisecond
}
