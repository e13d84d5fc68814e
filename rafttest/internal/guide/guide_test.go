// Package guide tests what docs/teach/your-raft.md shows.
package guide

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/rafttest/internal/check"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

const page = "../../../docs/teach/your-raft.md"

var update = flag.Bool("update", false, "write the output and the tables into the page")

// TestCode compares the code on the page with the files of the examples.
func TestCode(t *testing.T) {
	code := readAll(t, "testdata/*/*.go", "../virtual/*.go")
	blocks := strings.Split(read(t, page), "```go\n")[1:]
	for _, block := range blocks {
		if block, _, _ = strings.Cut(block, "```"); !strings.Contains(code, block) {
			t.Errorf("no file has this code:\n%s", block)
		}
	}
	if len(blocks) == 0 {
		t.Error("there is no code")
	}
}

// TestExamples runs the examples whose Raft is right.
func TestExamples(t *testing.T) {
	for _, example := range []string{"netrpc", "messages", "service"} {
		t.Run(example, func(t *testing.T) {
			if output, err := goTest(t, example, ". -castaway.seeds=20"); err != nil {
				t.Errorf("%v\n%s", err, output)
			}
		})
	}
}

var (
	varies = regexp.MustCompile(`\(\d+\.\d+s\)|castaway-\w+-\d+`)
	spaces = regexp.MustCompile(`(?m) +$`)
)

// TestOutput runs the example whose Raft makes a mistake, and compares what it prints with the page.
func TestOutput(t *testing.T) {
	if testing.Short() {
		t.Skip("it looks for a mistake that is hard to find")
	}
	const prompt = "```console\n$ go test "
	text := read(t, page)
	_, block, _ := strings.Cut(text, prompt)
	block, _, _ = strings.Cut(block, "```")
	flags, shown, ok := strings.Cut(block, "\n")
	if !ok {
		t.Fatal("the page shows no output")
	}
	printed, err := goTest(t, "labs", flags)
	if err == nil {
		t.Error("the test has passed")
	}
	printed, _, _ = strings.Cut(printed, "\nFAIL") // then follow the package and the time
	printed = spaces.ReplaceAllString(printed+"\n", "")
	if varies.ReplaceAllString(printed, "") != varies.ReplaceAllString(shown, "") {
		write(t, text, prompt+block, prompt+flags+"\n"+printed)
	}
}

// TestMistakes compares the table of mistakes with what the judge knows.
func TestMistakes(t *testing.T) {
	const head = "| The likely mistake | The rule | |\n|---|---|---|\n"
	table := head
	for m := check.Mistake(0); ; m++ {
		var f trace.Finding
		if m.Explain(&f); f.Mistake == "" {
			break
		}
		story := ""
		if f.Story != "" {
			story = "[see it happen](../../examples/bugs/" + f.Story + ".md)"
		}
		table += fmt.Sprintf("| %s | %s | %s |\n", f.Mistake, f.Rule, story)
	}
	text := read(t, page)
	_, shown, ok := strings.Cut(text, head)
	if !ok {
		t.Fatal("the page has no table of mistakes")
	}
	shown, _, _ = strings.Cut(shown, "\n\n")
	if shown = head + shown + "\n"; shown != table {
		write(t, text, shown, table)
	}
}

// TestWords looks for the other names that a report can contain: those of properties, and of mistakes with locks and goroutines.
func TestWords(t *testing.T) {
	text := read(t, page)
	source := readAll(t, "../check/*.go", "../failure/*.go", "../../*.go")
	for _, found := range regexp.MustCompile(`fail\("(\w+)"`).FindAllStringSubmatch(source, -1) {
		if !strings.Contains(text, "\n| "+found[1]+" |") {
			t.Errorf("the page does not explain %s", found[1])
		}
	}
	_, table, ok := strings.Cut(text, "| The likely mistake | What to do |\n|---|---|\n")
	if !ok {
		t.Fatal("the page has no table of mistakes with locks")
	}
	table, _, _ = strings.Cut(table, "\n\n")
	for row := range strings.Lines(table) {
		if words := strings.Split(row, " | ")[0][2:]; !strings.Contains(source, `"`+words+`"`) {
			t.Errorf("no report says %q", words)
		}
	}
}

// goTest runs the test of an example, and returns what it prints.
func goTest(t *testing.T, example, flags string) (output string, err error) {
	t.Helper()
	shell := exec.CommandContext(t.Context(), "sh", "-c", "go test "+flags)
	shell.Dir = filepath.Join("testdata", example)
	out, err := shell.CombinedOutput()
	return string(out), err
}

// write replaces a part of the page with -update, and fails without.
func write(t *testing.T, text, old, now string) {
	t.Helper()
	if !*update {
		t.Errorf("the page says\n%s\nand this is true:\n%s\nTo write it there: go test ./internal/guide -update", old, now)
	} else if err := os.WriteFile(page, []byte(strings.Replace(text, old, now, 1)), 0o644); err != nil { //nolint:gosec // everybody may read it
		t.Fatal(err)
	}
}

func readAll(t *testing.T, patterns ...string) string {
	t.Helper()
	var all strings.Builder
	for _, pattern := range patterns {
		names, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			all.WriteString(read(t, name))
		}
	}
	return all.String()
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
