// Package covered has a statement that only a rebuilt test runs.
package covered

func one() int { return 1 }
