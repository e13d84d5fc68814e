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
			end = min(end, len(list)+size)
		}
	}
	return list
}
