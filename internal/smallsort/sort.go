// Package smallsort sorts where speed does not matter. Each element type that package slices sorts adds about 0.5 kB to
// the playground's download, while all that are sorted here share their code.
package smallsort

import "sort"

// Stable is like slices.SortStableFunc.
func Stable[T any](list []T, compare func(a, b T) int) {
	sort.SliceStable(list, func(i, j int) bool { return compare(list[i], list[j]) < 0 })
}
