package sourcetest

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// quotedName matches a code span with a name such as execPause or World.exec, and captures its last part.
var quotedName = regexp.MustCompile(`^(?:\w+\.)*([a-zA-Z]\w*[A-Z]\w*)$`)

// staleQuotes returns the names in a guide that none of the sources contains.
func staleQuotes(guide string, sources []string) (stale []string) {
	words := regexp.MustCompile(`\w+`).FindAllString(strings.Join(sources, "\n"), -1)
	for _, span := range parsePage([]byte(guide)).codeSpans {
		if name := quotedName.FindStringSubmatch(span); name != nil && !slices.Contains(words, name[1]) {
			stale = append(stale, span)
		}
	}
	return stale
}

func TestFaultGuideQuotesTheSource(t *testing.T) {
	var sources []string
	for _, name := range repositoryFiles(t) {
		folder, _, _ := strings.Cut(name, "/")
		isSimulator := path.Ext(name) == ".go" && (folder == "raftsim" || folder == "fuzz")
		if isSimulator || slices.Contains([]string{"web/src/lab/faults.ts", "wasm/internal/lab/view/network.go"}, name) {
			sources = append(sources, read(t, name))
		}
	}

	_, guide, found := strings.Cut(read(t, "docs/internals/extending.md"), "\n## Adding a fault\n")
	if !found {
		t.Fatal("docs/internals/extending.md has no section on adding a fault")
	}
	guide, _, _ = strings.Cut(guide, "\n## ")
	for _, quote := range staleQuotes(guide, sources) {
		t.Errorf("docs/internals/extending.md names %s, which doesn't exist", quote)
	}
}

func TestStaleQuotesAreFound(t *testing.T) {
	got := staleQuotes("`w.failSync` and `failAll`", []string{"func failSync() {}", "failAllLater()"})
	if want := []string{"failAll"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
