// Package lists has the operations on slices that package slices lacks. None of them changes its argument.
package lists

import "slices"

// Map returns the result of f for each element, or nil if there are none.
func Map[From, To any](list []From, f func(From) To) (results []To) {
	for _, x := range list {
		results = append(results, f(x))
	}
	return results
}

// Filter returns a copy of list with only the elements that match.
func Filter[S ~[]T, T any](list S, matches func(T) bool) S {
	return Without(list, func(x T) bool { return !matches(x) })
}

// Without returns a copy of list without the elements that match.
func Without[S ~[]T, T any](list S, matches func(T) bool) S {
	return slices.DeleteFunc(slices.Clone(list), matches)
}

// First returns the first n elements, or all if there are fewer. The result shares the memory of list.
func First[T any](list []T, n int) []T { return list[:min(len(list), n)] }

// Last returns the last n elements, or all if there are fewer. The result shares the memory of list.
func Last[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }
