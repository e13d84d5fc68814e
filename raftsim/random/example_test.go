package random_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Pinning one choice leaves all others unchanged.
func Example() {
	first := random.Key{Purpose: random.ElectionTimeout, From: 1, Term: 1}
	second := random.Key{Purpose: random.ElectionTimeout, From: 2, Term: 1}
	timeouts := unit.Range{Min: 150 * unit.Millisecond, Max: 300 * unit.Millisecond}

	plain := random.New(random.Options{Seed: 7})
	pinned := random.New(random.Options{Seed: 7, Pinned: []random.Choice{{Key: first, Value: 0}}})
	fmt.Println(first, "=", pinned.Duration(first, timeouts))
	fmt.Println(pinned.Duration(second, timeouts) == plain.Duration(second, timeouts))
	// Output:
	// election S1 1.0 = 150ms
	// true
}
