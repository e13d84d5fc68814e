// Package golden compares the output of a test with a file. With go test -update, it rewrites the file instead.
package golden

import (
	"flag"
	"os"
	"testing"

	"github.com/rogpeppe/go-internal/diff"
)

var update = flag.Bool("update", false, "rewrite golden files and the output that documents show")

// Check fails the test with a diff unless the file contains exactly got.
func Check(t testing.TB, file, got string) {
	t.Helper()
	want, err := os.ReadFile(file)
	switch {
	case err == nil && got == string(want):
	case *update:
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Error(err)
		}
	case err != nil:
		t.Errorf("%v: to create it, run this test with -update", err)
	default:
		t.Errorf("%sIf that is intended, run this test with -update.", diff.Diff(file, want, "got", []byte(got)))
	}
}
