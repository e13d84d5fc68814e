package examples_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// A refactoring must not change any run. If a change of behaviour is intended, run this test with -update.
func TestHashes(t *testing.T) {
	texts := examples.All()
	for name, text := range examples.Bugs() {
		texts["bugs/"+name] = text
	}
	for name, text := range examples.Questions() {
		texts["questions/"+name] = text
	}

	var lines []string
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		s, err := scenario.Parse(texts[name])
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		result, err := scenario.Run(s, scenario.Options{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		lines = append(lines, fmt.Sprintf("%s %s\n", result.Hash(), name))
	}
	golden.Check(t, "testdata/hashes.txt", strings.Join(lines, ""))
}
