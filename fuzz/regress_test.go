package fuzz

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Cases that once violated a property of this project's code pass, or violate only what a fault beyond the model excuses.
func TestRegressions(t *testing.T) {
	files, err := filepath.Glob("regress/*.scenario")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}

	for _, name := range files {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".scenario"), func(t *testing.T) {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasPrefix(string(text), "castaway 1\n# ") {
				t.Error("the second line must be a comment that says why the case is kept")
			}

			c, err := Parse(string(text))
			if err != nil {
				t.Fatal(err)
			}
			if o, err := Run(&c); err != nil || (o.Property != "" && o.Excuse == "") || o.Undecided {
				t.Errorf("%+v, %v", o, err)
			}
		})
	}
}
