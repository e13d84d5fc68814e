package scenario

import (
	"os"
	"regexp"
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

// Every example in the reference and the package comment parses, and every keyword appears in an example.
func TestDocumentation(t *testing.T) {
	const reference = "../../docs/reference/scenario.md"
	page, err := os.ReadFile(reference)
	if err != nil {
		t.Fatal(err)
	}
	comment, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}

	examples := slices.Concat(scenarioBlocks(t, reference), scenarioBlocks(t, "testdata/keywords.md"))
	for _, block := range regexp.MustCompile(`(//\t.*\n)+`).FindAllString(string(comment), -1) {
		examples = append(examples, strings.ReplaceAll(block, "//\t", ""))
	}

	var words []string
	for _, example := range examples {
		text := example
		if !strings.HasPrefix(text, versionLine) {
			text = versionLine + "\nmembers 5\n" + example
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
			t.Errorf("docs/reference/scenario.md and testdata/keywords.md have no example of %s", word)
		}
		if !strings.Contains(string(page), word) && !strings.Contains(string(comment), word) {
			t.Errorf("neither docs/reference/scenario.md nor doc.go mentions %s", word)
		}
	}

	for _, word := range listed {
		if !strings.Contains(string(page), "`"+word+"`") && !strings.Contains(string(comment), `"`+word+`"`) {
			t.Errorf("neither docs/reference/scenario.md nor doc.go lists %s", word)
		}
	}
}
