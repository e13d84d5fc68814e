// Package draw lets the property-testing library rapid shrink the output of generators that take a [mix.Source]. A
// test that draws only a seed can't shrink, because a smaller seed gives an unrelated input.
//
// The choices are uniform, like those from a seed. rapid's own integers favor small values and bounds, which would
// change the odds that a generator has chosen. Only tests may import this package.
package draw

import (
	"math/bits"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/mix"
)

// Value returns a generator of the results of generate, which must not keep its source.
func Value[T any](generate func(mix.Source) T) *rapid.Generator[T] {
	return rapid.Custom(func(t *rapid.T) T {
		return generate(func(_ string, n int) int { return uniform(t, n) })
	})
}

// List returns a generator of lists from which rapid can remove any item. It calls start once for each list, to get
// the function that generates the items, and the mean length, which must be positive.
func List[T any](start func(mix.Source) (next func() T, meanLength int)) *rapid.Generator[[]T] {
	return rapid.Custom(func(t *rapid.T) (list []T) {
		current := t
		next, meanLength := start(func(_ string, n int) int { return uniform(current, n) })

		// rapid removes whole draws. So one draw has an item together with the decision that there is one.
		extend := rapid.Custom(func(t *rapid.T) bool {
			current = t
			hasMore := uniform(t, meanLength+1) > 0
			if hasMore {
				list = append(list, next())
			}
			return hasMore
		})
		for {
			if !extend.Draw(t, "item") {
				return list
			}
		}
	})
}

var coin = rapid.Bool()

// uniform returns a number in [0, n).
func uniform(t *rapid.T, n int) int {
	for {
		x := 0
		for range bits.Len(uint(n - 1)) {
			x *= 2
			if coin.Draw(t, "bit") {
				x++
			}
		}
		if x < n {
			return x
		}
	}
}
