package generate

import (
	"math/bits"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Source is the source of all random choices.
type Source = mix.Source

// millis returns a random duration of whole milliseconds in [minimum, limit].
func millis(rng Source, label string, minimum, limit int) unit.Time {
	return unit.Time(minimum+rng(label, limit-minimum+1)) * ms
}

// randomMember returns one of the members that c starts with.
func randomMember(rng Source, c *raftsim.Config) action.Target {
	return action.Target(1 + rng("member", c.Members))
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
	rest := mix.NewSource(1)
	return func(label string, n int) int {
		if len(data) == 0 {
			return rest(label, n)
		}

		// Consume as many bytes as n-1 has.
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

		// Returning false leaves the choice to the seed.
		if len(data) == 0 || n < 2 {
			return 0, false
		}

		value, _ := bits.Mul64(n, uint64(data[0])<<56) // n * data[0] / 256, without overflow
		data = data[1:]
		known[k] = value
		list = append(list, random.Choice{Key: k, Value: value})
		return value, true
	}

	x.Replay(func(w *raftsim.World) {
		w.RunWhile(func(*raftsim.World) bool { return len(data) > 0 }, c.Length)
	})
	return list
}
