// Package minimize shrinks a list while preserving a failure (delta debugging).
package minimize

import "slices"

// List returns a sublist of list for which ok still returns true. It tries to remove ever smaller pieces, from the end
// to the beginning, as in Zeller's ddmin. ok(list) must be true.
func List[T any](list []T, ok func([]T) bool) []T {
	for size := len(list); size > 0; size /= 2 {
		for end := len(list); end > 0; end -= size {
			from := max(0, end-size)
			rest := slices.Concat(list[:from], list[end:])
			if ok(rest) {
				list = rest
			}
		}
	}
	return list
}

// Core is like List for a test that may be inconclusive, and that an empty list never passes. It prefers to remove
// early elements. minimal reports whether each remaining element was shown to be necessary.
func Core[T any](list []T, test func([]T) (ok, decided bool)) (core []T, minimal bool) {
	for size := max(1, len(list)/2); size > 0; size /= 2 {
		minimal = true // only the last pass, over single elements, counts
		for from := 0; from < len(list); {
			rest := slices.Concat(list[:from], list[min(from+size, len(list)):])
			if len(rest) == 0 {
				break
			}

			ok, decided := test(rest)
			minimal = minimal && decided
			if ok {
				list = rest
			} else {
				from += size
			}
		}
	}
	return list, minimal
}
