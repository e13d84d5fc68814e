package random

import (
	"testing"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

func TestDurationAndHappens(t *testing.T) {
	c := New(Options{Seed: 7})
	s := unit.Range{Min: 5, Max: 9}
	var seen [5]bool
	happened := 0
	const n = 10_000
	for i := range uint64(n) {
		k := Key{Ordinal: i}
		x := c.Duration(k, s)
		if x < s.Min || x > s.Max {
			t.Fatalf("%d is not in %v", x, s)
		}
		seen[x-s.Min] = true
		if c.Happens(k, unit.Always/5) {
			happened++
		}
		if c.Happens(k, 0) || !c.Happens(k, unit.Always) {
			t.Fatal("what never happens did, or what always does did not")
		}
	}

	if seen != [5]bool{true, true, true, true, true} {
		t.Errorf("of %v only some are drawn: %v", s, seen)
	}
	if happened < n/5-n/50 || happened > n/5+n/50 {
		t.Errorf("a chance of a fifth came true %d times of %d", happened, n)
	}
}
