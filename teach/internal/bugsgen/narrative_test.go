package main

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/teach/internal/bugpage"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Building a page checks its text against both runs. This test checks the runs that the page links to, and that
// the committed TypeScript files are current.
func TestPages(t *testing.T) {
	all, err := buildPages("../../..")
	if err != nil {
		t.Fatal(err)
	}

	for _, bug := range all {
		t.Run(bug.Name, func(t *testing.T) {
			page := bug.Page
			if check.Meaning(bug.Violates) == "" {
				t.Errorf("nothing explains %s", bug.Violates)
			}
			if _, got := runLink(t, page.Wrong.Link); got != bug.Violates {
				t.Errorf("the wrong rule violates %q, want %s", got, bug.Violates)
			}
			if injected, got := runLink(t, page.Right.Link); got != "" || injected != "" {
				t.Errorf("the right rule has the bug %q and violates %q", injected, got)
			}
			if injected, got := runLink(t, page.Sandbox); got != "" || injected != bug.Name {
				t.Errorf(`"Break it yourself" has the bug %q, and violates %q by itself`, injected, got)
			}
			if !marksViolation(page.Wrong.Steps[2]) || slices.ContainsFunc(page.Right.Steps, marksViolation) {
				t.Error("the last step of the wrong run must have a red mark, and the right run none")
			}
			for _, step := range slices.Concat(page.Wrong.Steps, page.Right.Steps) {
				if step.Votes != nil {
					checkArrows(t, step)
				}
			}
		})
	}

	files, err := generateTypeScript(all)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"bugs.ts", "narratives.ts", "properties.ts", "sources.ts"} {
		if got, err := os.ReadFile("../../../web/src/engine/" + name); err != nil || !bytes.Equal(got, files[name]) {
			t.Errorf("%s is out of date: run make generate and commit it (%v)", name, err)
		}
	}
}

// checkArrows checks that a message between running members is drawn as lost if and only if its link is drawn as cut.
func checkArrows(t *testing.T, step bugpage.Step) {
	t.Helper()
	ids := map[string]int{}
	for _, m := range step.Members {
		if m.Role != display.RoleDown {
			ids[m.Name] = m.ID
		}
	}

	// Of the messages on one link, the figure draws the last.
	arrows := map[display.BlockedLink]raftplay.Message{}
	for _, m := range step.Votes.Messages {
		arrows[display.BlockedLink{From: ids[m.From], To: ids[m.To]}] = m
	}
	for way, m := range arrows {
		isCut := slices.Contains(step.Votes.Cluster.Blocked, way)
		if way.From != 0 && way.To != 0 && isCut != (m.Fate == raftplay.Lost) {
			t.Errorf("%q draws %+v, but whether that link is cut is %t", step.Title, m, isCut)
		}
	}
}

// runLink runs the scenario in a URL fragment, and returns its bug and the property that it violates.
func runLink(t *testing.T, fragment string) (bug, property string) {
	t.Helper()
	l, err := link.Parse("#" + fragment)
	if err != nil {
		t.Fatal(err)
	}

	c, err := fuzz.Parse(l.Scenario.String())
	if err != nil {
		t.Fatal(err)
	}

	outcome, err := fuzz.Run(&c)
	if err != nil || outcome.Undecided {
		t.Fatalf("%+v, %v", outcome, err)
	}
	return c.Bug, outcome.Property
}

// marksViolation reports whether the figure of a step has something in red.
func marksViolation(s bugpage.Step) bool {
	marked := slices.ContainsFunc(s.Marks, func(m bugpage.Mark) bool { return m.Bad })
	if s.History != nil {
		marked = marked || slices.ContainsFunc(s.History.Rows, func(r figure.Row) bool { return r.Violation })
	}
	if s.Lanes != nil {
		marked = marked || slices.ContainsFunc(s.Lanes.Arrows, func(a figure.Arrow) bool { return a.Tone == figure.Bad })
	}
	return marked
}
