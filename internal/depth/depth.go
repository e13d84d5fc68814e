// Package depth chooses how much work Castaway's own tests do:
//
//	go test -short        few cases, without the slow tests; make test
//	go test               every test, with few cases
//	COMPLETE=1 go test    every test, with many cases; CI
package depth

import (
	"os"
	"testing"
)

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

// SkipIfShort skips a test under -short. reason says why it is slow.
func SkipIfShort(t testing.TB, reason string) {
	t.Helper()
	if testing.Short() {
		t.Skip("not with -short: " + reason)
	}
}
