package generate

import (
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Source returns a random number in [0, n), from a seeded generator or from a fuzzer's input. label names what
// is being chosen, such as "clients". Callers should map 0 to the simplest option, because fuzzers minimize their
// input.
type Source func(label string, n int) int

// NewSource returns a source that depends only on the seed.
func NewSource(seed uint64) Source {
	state := mix.Hash(seed)
	return func(_ string, n int) int { return state.IntN(n) }
}

// CoinFlip returns true with probability 1/2. label names the choice being made.
func (rng Source) CoinFlip(label string) bool { return rng(label, 2) == 1 }

// OneInThree returns true with probability 1/3. label names the choice being made.
func (rng Source) OneInThree(label string) bool { return rng(label, 3) == 2 }

// Millis returns a random duration of whole milliseconds in [minimum, limit]. label names the choice being made.
func (rng Source) Millis(label string, minimum, limit int) unit.Time {
	return unit.Time(minimum+rng(label, limit-minimum+1)) * unit.Millisecond
}

// caseBytes is the number of bytes at the start of a fuzzer input from which FromBytes generates the case. It is
// fixed, so that mutating these bytes does not shift the later bytes, which decide the simulator's random choices.
const caseBytes = 512

// FromBytes converts data, an input from go test -fuzz, to a test case. The first 512 bytes are the random source for
// Case, and each later byte decides one random choice of the simulator. Fixed seeds take over when data is exhausted.
// bug names a bug to inject, or is "".
func FromBytes(p *Profile, bug string, data []byte) fuzz.Case {
	boundary := min(caseBytes, len(data))
	c := Case(p, bytesSource(data[:boundary]))
	c.Bug = bug
	c.Config.Choices = decodeChoices(&c, data[boundary:])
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

// decodeChoices simulates c and uses one byte of data for each random choice, such as a message's latency, until data
// is exhausted. It returns these choices in order.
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
		value := scaleByte(data[0], n)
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

// scaleByte maps b linearly from [0, 256) to [0, n), without overflow.
func scaleByte(b byte, n uint64) uint64 {
	const all = 256
	return n/all*uint64(b) + n%all*uint64(b)/all
}
