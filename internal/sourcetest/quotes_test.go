package sourcetest

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	quotedCode = regexp.MustCompile("(?s)```(?:go|ts)\n(.*?)```")
	// quotedName matches a code span with a name such as execPause or World.exec, and captures its last part.
	quotedName = regexp.MustCompile(`^(?:\w+\.)*([a-zA-Z]\w*[A-Z]\w*)$`)
)

// staleQuotes returns the code blocks and names in a guide that none of the sources contains. Indentation may differ.
func staleQuotes(guide string, sources []string) (stale []string) {
	compact := func(code string) string { return " " + strings.Join(strings.Fields(code), " ") + " " }
	all := compact(strings.Join(sources, "\n"))
	for _, block := range quotedCode.FindAllStringSubmatch(guide, -1) {
		if !strings.Contains(all, compact(block[1])) {
			stale = append(stale, block[1])
		}
	}

	words := regexp.MustCompile(`\w+`).FindAllString(all, -1)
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
		if isSimulator || slices.Contains([]string{"web/src/lab/faults.ts", "wasm/internal/view/network.go"}, name) {
			sources = append(sources, read(t, name))
		}
	}
	for _, quote := range staleQuotes(read(t, "docs/internals/adding-a-fault.md"), sources) {
		t.Errorf("docs/internals/adding-a-fault.md quotes code that doesn't exist:\n%s", quote)
	}
}

func TestStaleQuotesAreFound(t *testing.T) {
	const guide = "`w.failSync` and `failAll`\n\n```go\nif a {\n\tf(1)\n}\n```\n\n```ts\nf(1, true)\n```\n"
	got := staleQuotes(guide, []string{"func failSync() {\n\tif a {\n\t\tf(1)\n\t}\n}", "failAllLater()"})
	if want := []string{"f(1, true)\n", "failAll"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
