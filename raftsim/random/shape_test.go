package random

import (
	"testing"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Latencies lie in their range, and have the distribution of their shape.
func TestShapes(t *testing.T) {
	const n, span = 20_000, 1_000_000
	for _, test := range []struct {
		shape Shape
		// upper and lower are the limits for how many of 100 latencies lie in the first
		// hundredth, the first half, and the first 84 hundredths of the range.
		upper, lower [3]int
	}{
		{Uniform, [3]int{2, 52, 86}, [3]int{0, 48, 82}},
		{Normal, [3]int{1, 52, 99}, [3]int{0, 48, 97}},
		{HeavyTail, [3]int{52, 99, 100}, [3]int{48, 97, 99}},
	} {
		l := unit.Range{Min: 5 * unit.Millisecond, Max: 5*unit.Millisecond + span}
		c := New(Options{Seed: 3})
		var counts [3]int
		for i := range uint64(n) {
			x := c.Sample(Key{Ordinal: i}, l, test.shape) - l.Min
			if x < 0 || x > span {
				t.Fatalf("%v: %d is not in %v", test.shape, x, l)
			}
			for k, bound := range []unit.Time{span / 100, span / 2, span * 84 / 100} {
				if x <= bound {
					counts[k]++
				}
			}
		}

		for k := range counts {
			if percent := counts[k] * 100 / n; percent > test.upper[k] || percent < test.lower[k] {
				t.Errorf("%v: %d of 100 lie in part %d, want %d to %d", test.shape, percent, k, test.lower[k], test.upper[k])
			}
		}
	}

	benign := New(Options{Benign: true})
	if benign.Sample(Key{}, unit.Range{Min: 7, Max: 900}, HeavyTail) != 7 {
		t.Error("the benign choice is not the shortest time")
	}
	if got := Normal.inverseCDF(1<<16-1, unit.MaxDuration); got > unit.MaxDuration || got < unit.MaxDuration*99/100 {
		t.Errorf("the last draw of an hour is %d", got)
	}
}
