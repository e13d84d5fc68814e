package generate

import (
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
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

func (d Source) millis(label string, least, limit int) unit.Time {
	return unit.Time(least+d(label, limit-least+1)) * unit.Millisecond
}

// caseBytes is how many of a fuzzer's bytes decide the case. The rest decide the random choices
// of its world. The boundary is fixed, so that a change on one side leaves the other as it is.
const caseBytes = 512

// FromBytes returns the case that a fuzzer's bytes encode. The first bytes are the choices of
// Draw. Each of the others is one random choice of the simulated world. When the bytes are used
// up, fixed seeds make the remaining choices. The named bug is planted, unless the name is
// empty.
func FromBytes(p *Profile, bug string, data []byte) fuzz.Case {
	border := min(caseBytes, len(data))
	c := Case(p, bytesSource(data[:border]))
	c.Bug = bug
	c.Config.Choices = decodeChoices(&c, data[border:])
	return c
}

// bytesSource returns a source that reads its numbers from data, and from a fixed seed when the
// data is used up.
func bytesSource(data []byte) Source {
	rest := NewSource(1)
	return func(label string, n int) int {
		if len(data) == 0 {
			return rest(label, n)
		}
		value := 0
		for limit := n - 1; limit > 0 && len(data) > 0; limit >>= 8 {
			value = value<<8 | int(data[0])
			data = data[1:]
		}
		return value % n
	}
}

// decodeChoices runs the case with data as its random choices, and returns these choices in the order
// in which they were made.
func decodeChoices(c *fuzz.Case, data []byte) []random.Choice {
	var list []random.Choice
	known := map[random.Key]uint64{}
	x := c.Clone()
	x.Config.Choose = func(k random.Key, n uint64) (uint64, bool) {
		if value, ok := known[k]; ok {
			return value, true
		}
		if len(data) == 0 || n < 2 {
			return 0, false
		}
		value := scale(data[0], n)
		data = data[1:]
		known[k] = value
		list = append(list, random.Choice{Key: k, Value: value})
		return value, true
	}
	w, err := raftsim.New(x.WithBugApplied().Config)
	if err != nil {
		return nil
	}
	for next, ok := w.NextStepTime(); ok && next <= c.Length && len(data) > 0; next, ok = w.NextStepTime() {
		w.Step()
	}
	return list
}

// scale maps a byte evenly to the numbers below n.
func scale(b byte, n uint64) uint64 {
	const all = 256
	return n/all*uint64(b) + n%all*uint64(b)/all
}
