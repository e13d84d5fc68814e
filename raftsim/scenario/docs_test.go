package scenario

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// scenarioBlocks returns the ```scenario code blocks of a Markdown file.
func scenarioBlocks(t *testing.T, file string) []string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var examples []string
	for _, part := range strings.Split(string(text), "```scenario\n")[1:] {
		example, _, _ := strings.Cut(part, "```")
		examples = append(examples, example)
	}
	return examples
}

// Every example in the reference parses, and every keyword appears in one.
func TestDocumentation(t *testing.T) {
	var words []string
	for _, example := range scenarioBlocks(t, "../../docs/reference/scenario.md") {
		text := example
		if !strings.HasPrefix(text, versionLine) {
			text = versionLine + "\nmembers 5\n" + example
			if strings.HasPrefix(example, "members 5") {
				text = versionLine + "\n" + example
			}
			if !strings.Contains(example, "run") {
				text += "run 20s\n"
			}
		}
		if _, err := Parse(text); err != nil {
			t.Errorf("%v in\n%s", err, example)
		}
		words = append(words, wordsOf(example)...)
	}

	listed := slices.Concat(trace.EventNames(), syntax.Names(random.Purposes()), syntax.Names(raft.MessageKinds()), propertyNames()[:10])
	for _, word := range vocabulary() {
		if !slices.Contains(words, word) && !slices.Contains(listed, word) {
			t.Errorf("docs/reference/scenario.md has no example of %s", word)
		}
	}

	whole, err := os.ReadFile("../../docs/reference/scenario.md")
	if err != nil {
		t.Fatal(err)
	}

	for _, word := range listed {
		if !strings.Contains(string(whole), "`"+word+"`") {
			t.Errorf("docs/reference/scenario.md does not list %s", word)
		}
	}
}
