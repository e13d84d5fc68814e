package bugs_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

func loadScenario(t *testing.T, name string) fuzz.Case {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../examples/bugs", name+".scenario"))
	if err != nil {
		t.Fatal(err)
	}

	c, err := fuzz.Parse(string(text))
	if err != nil {
		t.Fatal(err)
	}
	if c.Bug != name {
		t.Fatalf("it injects the bug %q", c.Bug)
	}
	return c
}

// hasDisruptiveMember lists the bugs whose scenarios need not settle. They leave a removed member running without
// stickiness, so that it can force elections forever (§6).
var hasDisruptiveMember = map[string]bool{
	"single-change-2015": true, "voters-removed-first": true, "snapshot-phantom-config": true,
}

// Each bug's scenario violates the documented property. Without the bug, the same run violates nothing and settles.
func TestScenarios(t *testing.T) {
	for _, b := range bugs.All() {
		t.Run(b.Name, func(t *testing.T) {
			c := loadScenario(t, b.Name)
			if err := bugs.RequireInjected(c.WithBugApplied().Config); err != nil {
				t.Error(err)
			}
			wrong, err := fuzz.Run(&c)
			if err != nil {
				t.Fatal(err)
			}
			if wrong.Property != b.Violates || (wrong.Excuse != "") != b.BeyondModel {
				t.Errorf("with the bug: %q is violated (%s; excuse %q), want %s", wrong.Property, wrong.Detail, wrong.Excuse, b.Violates)
			}

			c.Bug = ""
			right, err := fuzz.Run(&c)
			if err != nil || right.Property != "" || right.Undecided {
				t.Errorf("without the bug: %+v, %v", right, err)
			}

			settle(&c)
			end, err := fuzz.Run(&c)
			isExempt := end.QuorumLost || (end.LivenessUnchecked && hasDisruptiveMember[b.Name])
			if err != nil || end.Property != "" || (!end.Settled && !isExempt) {
				t.Errorf("without the bug, after the faults: %+v, %v", end, err)
			}
			if lines := strings.Count(c.String(), "\n"); lines > 27 {
				t.Errorf("the scenario has %d lines, want at most 27", lines)
			}
		})
	}
}

// settle appends a settle action to a case that has none.
func settle(c *fuzz.Case) {
	for _, x := range c.Config.Schedule {
		if _, ok := x.Action.(action.Settle); ok {
			return
		}
	}
	const timeout = 60 * unit.Second
	c.Config.Schedule = append(c.Config.Schedule, action.Scheduled{At: c.Length, Action: action.Settle{Within: timeout}})
	c.Length += timeout
}

// Every bug has a unique name and code, and all required fields.
func TestCatalogue(t *testing.T) {
	seen := map[string]bool{}
	for _, b := range bugs.All() {
		if seen[b.Name] {
			t.Errorf("%s is listed twice", b.Name)
		}
		seen[b.Name] = true
		if b.Summary == "" || b.Rule == "" || b.Violates == "" || !strings.HasSuffix(b.Summary, ".") {
			t.Errorf("%s lacks a required field: %+v", b.Name, b)
		}

		found, ok := bugs.Find(b.Name)
		if !ok || found.Name != b.Name {
			t.Errorf("%s is not found", b.Name)
		}
		if found, ok = bugs.Find(b.Code()); !ok || found.Name != b.Name {
			t.Errorf("%s is not found by its code %s, but %s", b.Name, b.Code(), found.Name)
		}
	}

	if _, ok := bugs.Find("no-such-bug"); ok {
		t.Error("found a bug that does not exist")
	}
}
