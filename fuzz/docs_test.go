package fuzz_test

import (
	"os"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
)

// The scenario in docs/test/fuzz.md violates the property that it names.
func TestDocs(t *testing.T) {
	page, err := os.ReadFile("../docs/test/fuzz.md")
	if err != nil {
		t.Fatal(err)
	}

	_, text, _ := strings.Cut(string(page), "```scenario\ncastaway 1\n")
	text, _, ok := strings.Cut("castaway 1\n"+text, "```")
	c, err := fuzz.Parse(text)
	if err != nil || !ok {
		t.Fatalf("%v in\n%s", err, text)
	}
	if o, err := fuzz.Run(&c); err != nil || o.Property == "" || !strings.Contains(text, o.Property+" is violated: "+o.Detail) || !fuzz.PassesWithoutBug(&c) {
		t.Errorf("%+v, %v of\n%s", o, err, text)
	}

	for _, p := range generate.Profiles {
		if line := "| `" + p.Name + "` | "; !strings.Contains(string(page), line) {
			t.Errorf("%s is missing", line)
		}
	}
}
