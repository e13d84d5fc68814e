package examples_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

var update = flag.Bool("update", false, "rewrite testdata/hashes.txt")

// A refactoring must not change any run. If a change of behaviour is intended, run this test with -update.
func TestHashes(t *testing.T) {
	texts := examples.All()
	for name, text := range examples.Bugs() {
		texts["bugs/"+name] = text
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
	const path = "testdata/hashes.txt"
	if *update {
		if err := os.WriteFile(path, []byte(strings.Join(lines, "")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	golden, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range lines {
		if !strings.Contains(string(golden), line) {
			t.Errorf("%s lacks %q: if the run is new or meant to change, use go test ./examples -update", path, line)
		}
	}
}
