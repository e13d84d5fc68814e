package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// storedRows has the results in each release's sample.
var storedRows = map[string][]row{
	"0.1": {
		{ID: "Zoë, B.Sc.", Result: resultPassed, Runs: 5},
		{ID: "bob", Result: resultFailed, Property: "Liveness", Seed: "2", Runs: 20, Page: "bob.html"},
		{ID: "dan", Result: resultFailed, Page: "dan.html"},
	},
	"0.3": {
		{ID: "Zoë, B.Sc.", Result: resultPassed, Runs: 5},
		{ID: "=eve", Result: resultUntestable, Page: "eve-29a4bd0c.html"},
		{ID: "dan", Result: resultFailed, Page: "dan.html"},
	},
}

// forEachSample runs a subtest for each release that has a sample with this name. It passes the release's folder and a
// copy of its output directory.
func forEachSample(t *testing.T, name string, test func(t *testing.T, release, out string)) {
	samples, err := filepath.Glob("../../testdata/stored/*/" + name)
	if err != nil || len(samples) == 0 {
		t.Fatalf("there are no samples: %v", err)
	}

	for _, sample := range samples {
		release := filepath.Dir(sample)
		t.Run(filepath.Base(release), func(t *testing.T) {
			out := t.TempDir()
			if err := os.CopyFS(out, os.DirFS(filepath.Join(release, "rafttest-grades"))); err != nil {
				t.Fatal(err)
			}
			test(t, release, out)
		})
	}
}

// A lecturer can resume grading in an output directory from any release.
func TestStoredResults(t *testing.T) {
	forEachSample(t, "rafttest-grades", func(t *testing.T, release, out string) {
		rows, wanted := rowsOf(t, out), storedRows[filepath.Base(release)]
		if len(rows) != len(wanted) {
			t.Errorf("the rows are %+v, want %+v", rows, wanted)
		}

		for _, want := range wanted {
			r := rows[want.ID]
			got := row{ID: r.ID, Result: r.Result, Property: r.Property, Seed: r.Seed, Runs: r.Runs, Page: r.Page}
			if got != want {
				t.Errorf("found the row %+v, want %+v", got, want)
			}
		}
	})
}

// Testing an unchanged submission again would replace a row that the lecturer might have edited.
func TestStoredFingerprints(t *testing.T) {
	forEachSample(t, "rafttest-submissions", func(t *testing.T, release, out string) {
		paths, _ := filepath.Glob(filepath.Join(release, "rafttest-submissions", "*")) // the pattern is valid
		var printed strings.Builder
		if err := runHere(t.Context(), append([]string{"-out", out, "-seeds", "5"}, paths...), &printed); err != nil {
			t.Fatal(err)
		}

		text := printed.String()
		if !strings.Contains(text, "Unchanged submissions") || strings.Contains(text, "Testing again") {
			t.Errorf("the grader prints\n%s", text)
		}
	})
}
