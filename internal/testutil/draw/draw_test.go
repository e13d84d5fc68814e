package draw

import (
	"flag"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/mix"
)

var digits = List(func(rng mix.Source) (func() int, int) {
	return func() int { return rng("digit", 10) }, 50
})

func TestListKeepsTheOdds(t *testing.T) {
	var counts [10]int
	for seed := range 1000 {
		for _, digit := range digits.Example(seed) {
			counts[digit]++
		}
	}
	if slices.Min(counts[:]) < 4500 || slices.Max(counts[:]) > 5500 {
		t.Errorf("the digits occur %v times, want about 5000 each", counts)
	}
}

// expectedFailure keeps a failed property from failing the test.
type expectedFailure struct{ *testing.T }

func (expectedFailure) Errorf(string, ...any) {}

func TestListShrinks(t *testing.T) {
	for name, value := range map[string]string{"rapid.nofailfile": "true", "rapid.checks": "100", "rapid.seed": "1"} {
		if err := flag.Set(name, value); err != nil {
			t.Fatal(err)
		}
	}

	var last []int // rapid ends by repeating the smallest failure
	rapid.Check(expectedFailure{t}, func(t *rapid.T) {
		last = digits.Draw(t, "digits")
		if i := slices.Index(last, 7); i >= 0 && slices.Contains(last[i:], 3) {
			t.Fatal("a 3 follows a 7")
		}
	})
	if !slices.Equal(last, []int{7, 3}) {
		t.Errorf("shrunk to %v, want [7 3]", last)
	}
}
