package bugs_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/bugs"
)

// Every bug has a source, and every source is a link with one sentence.
func TestSources(t *testing.T) {
	sources := bugs.Sources()
	for _, b := range bugs.All() {
		if len(sources[b.Name]) == 0 {
			t.Errorf("%s has no source", b.Name)
		}
		for _, s := range sources[b.Name] {
			_, number, isIssue := strings.Cut(s.Name, "#")
			if !strings.HasPrefix(s.URL, "https://") || (isIssue && !strings.HasSuffix(s.URL, "/"+number)) {
				t.Errorf("%s: %s is not at %q", b.Name, s.Name, s.URL)
			}
			if !strings.HasSuffix(s.Note, ".") || strings.Contains(s.Note, ". ") {
				t.Errorf("%s: the note on %s is not one sentence: %q", b.Name, s.Name, s.Note)
			}
		}
		delete(sources, b.Name)
	}

	for name := range sources {
		t.Errorf("%s has sources, but is no bug", name)
	}
}

// The numbers of bugs in the documentation are those of the catalogue.
func TestDocumentedCounts(t *testing.T) {
	total := len(bugs.All())
	same := 0
	for _, sources := range bugs.Sources() {
		if slices.ContainsFunc(sources, func(s bugs.Source) bool { return s.Same }) {
			same++
		}
	}

	count := regexp.MustCompile(`(\d+) \[?(known |real )?bugs`)
	for _, file := range []string{"README.md", "CHANGELOG.md", "docs/learn/examples.md", "docs/reference/performance.md"} {
		source, err := os.ReadFile("../../" + file)
		if err != nil {
			t.Fatal(err)
		}

		text := strings.Join(strings.Fields(string(source)), " ")
		matches := count.FindAllStringSubmatch(text, -1)
		if len(matches) == 0 && file != "README.md" { // the README need not give a number
			t.Errorf("%s does not say how many bugs are known", file)
		}
		for _, m := range matches {
			if m[1] != strconv.Itoa(total) || m[2] == "real " {
				t.Errorf("%s says %q, but there are %d known bugs, of which %d were reported", file, m[0], total, same)
			}
		}

		want := fmt.Sprintf("For %d of them, a source reports the same bug elsewhere. For the other %d,",
			same, total-same)
		if file == "docs/learn/examples.md" && !strings.Contains(text, want) {
			t.Errorf("%s does not say %q", file, want)
		}
	}
}
