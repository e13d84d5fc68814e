package scenario

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

func TestExamples(t *testing.T) {
	for name, text := range examples.All() {
		t.Run(name, func(t *testing.T) {
			r, output := run(t, text)
			if !r.OK() {
				t.Errorf("expectations are not met:\n%v", r)
			}
			if len(r.Expectations) == 0 || !strings.HasPrefix(text, "castaway 1\n# ") {
				t.Error("the example lacks an opening comment or expectations")
			}
			if s := mustRead(t, text); s.Format() != text {
				t.Errorf("it is not in canonical form:\n%s", s.Format())
			}
			if skipped := strings.Count(output, "skipped:"); skipped > 0 && !strings.Contains(text, "count action-skipped") {
				t.Errorf("%d actions are skipped", skipped)
			}
			if _, again := run(t, text); again != output {
				t.Error("a second run has a different trace")
			}
		})
	}
}

// The examples and the lessons use every keyword of the language.
func TestExamplesUseEveryWord(t *testing.T) {
	var used []string
	for _, text := range examples.Bugs() {
		used = append(used, wordsOf(text)...)
	}

	for _, text := range examples.All() {
		used = append(used, wordsOf(text)...)
	}
	lessons, err := filepath.Glob("../../teach/lessons/en/*.scenario")
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range lessons {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		used = append(used, wordsOf(string(text))...)
	}

	for _, word := range vocabulary() {
		if !slices.Contains(used, word) {
			t.Errorf("no example uses %s", word)
		}
	}
}

// docs/learn/examples.md links to every example.
func TestExamplesAreListed(t *testing.T) {
	index, err := os.ReadFile("../../docs/learn/examples.md")
	if err != nil {
		t.Fatal(err)
	}
	for name := range examples.All() {
		if !strings.Contains(string(index), "(../../examples/"+name+".scenario)") {
			t.Errorf("docs/learn/examples.md does not list %s", name)
		}
	}
}

// seedDependent lists the examples whose expectations hold only for some seeds.
var seedDependent = []string{"lost-fsync-survived", "lying-disk", "paused-lock-holder", "standing-still"}

// The expectations of all other examples hold for any seed.
func TestExamplesUnderOtherSeeds(t *testing.T) {
	for name, text := range examples.All() {
		if slices.Contains(seedDependent, name) {
			continue
		}
		for seed := range depth.Seeds(1, 5) {
			if r, _ := run(t, mustRead(t, text).WithSeed(1000+seed).String()); r.Checks().Failure() != nil {
				t.Errorf("%s with seed %d:\n%v", name, 1000+seed, r)
			}
		}
	}
}
