// Package depth chooses how much work Castaway's own tests do:
//
//	go test               few cases; make test
//	COMPLETE=1 go test    many cases; make soak PART=cases and PART=harnesses
//	go test -short        few cases, without the slow tests; make soak PART=race and PART=platforms
//
// Importing it also makes garbage collections rarer, except in benchmarks.
package depth

import (
	"flag"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

// A simulation allocates much and keeps little, so this saves up to a quarter of a test's CPU time. make test gets
// the same effect from GOGC, but plain go test does not.
func init() {
	isBenchmark := slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.bench") })
	if os.Getenv("GOGC") == "" && !isBenchmark {
		debug.SetGCPercent(400)
	}
}

// Complete reports whether the variable COMPLETE is set. Call it in a test: go test's cache does not notice the
// variables that are read during initialization.
func Complete() bool { return os.Getenv("COMPLETE") != "" }

// Count returns many if COMPLETE is set, and otherwise few.
func Count(few, many int) int {
	if Complete() {
		return many
	}
	return few
}

// Seeds is Count for a loop over seeds.
func Seeds(few, many int) uint64 { return uint64(Count(few, many)) }

// Stride is the step of a loop that tries every point, such as each byte of a file. With -short, it tries every fifth.
func Stride() int {
	if testing.Short() {
		return 5
	}
	return 1
}

// FewerChecks lets a costly property test try as few cases as with -short, unless COMPLETE is set or the caller of
// go test has chosen another number. The test must not be parallel, because the number is a flag of package rapid.
func FewerChecks(t testing.TB) {
	const byDefault, few = "100", "20" // rapid's default, and the fifth of it that rapid uses with -short
	checks := flag.Lookup("rapid.checks").Value
	if Complete() || testing.Short() || checks.String() != byDefault {
		return
	}

	_ = checks.Set(few) // a valid number
	t.Cleanup(func() { _ = checks.Set(byDefault) })
}

// SkipIfShort skips a test under -short. reason says why it is slow. Only benchmarks need it, and the packages that run
// again with the race detector or with another release of Go.
func SkipIfShort(t testing.TB, reason string) {
	t.Helper()
	if testing.Short() {
		t.Skip("not with -short: " + reason)
	}
}
