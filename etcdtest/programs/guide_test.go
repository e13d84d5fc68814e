package programs_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const page = "../../docs/test/etcd-clients.md"

// TestPageCode compares the code that the page and the README show with the files.
func TestPageCode(t *testing.T) {
	var code strings.Builder
	for _, pattern := range []string{"*.go", "testdata/*/*.go"} {
		names, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			code.WriteString(read(t, name))
		}
	}
	_, readme, _ := strings.Cut(read(t, "../../README.md"), "### Test your own program")
	readme, _, _ = strings.Cut(readme, "\n### ")
	for _, text := range []string{read(t, page), readme} {
		blocks := strings.Split(text, "```go\n")[1:]
		for _, block := range blocks {
			if block, _, _ = strings.Cut(block, "```"); !strings.Contains(code.String(), block) {
				t.Errorf("no file has this code:\n%s", block)
			}
		}
		if len(blocks) == 0 {
			t.Error("there is no code")
		}
	}
}

// TestPageOutput runs the tests that the page shows, which fail, and compares what they print.
func TestPageOutput(t *testing.T) {
	if testing.Short() {
		t.Skip("it repeats each test many times, to find the faults that matter")
	}
	text := read(t, page)
	now := text
	blocks := strings.Split(text, "```console\n$ go test ")[1:]
	for _, block := range blocks {
		block, _, _ = strings.Cut(block, "```")
		flags, shown, _ := strings.Cut(block, "\n")
		printed := run(t, flags)
		if same(printed, shown) {
			continue
		}
		if now = strings.Replace(now, block, flags+"\n"+printed, 1); !*update {
			t.Errorf("go test %s prints\n%s\nand the page says\n%s\nIf that is right: go test ./programs -run TestPage -update", flags, printed, shown)
		}
	}
	if len(blocks) == 0 {
		t.Error("the page shows no output")
	}
	if *update && now != text {
		if err := os.WriteFile(page, []byte(now), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// run returns what go test prints with some flags. The first test of the page is in a package of its own; for the others,
// this program need not be built again.
func run(t *testing.T, flags string) string {
	t.Helper()
	command, dir := "go test "+flags, "testdata/seats"
	if rest, ours := strings.CutPrefix(flags, "./programs "); ours {
		command, dir = "'"+os.Args[0]+"' "+strings.Replace(rest, "-run", "-test.run", 1), "."
	}
	shell := exec.CommandContext(t.Context(), "sh", "-c", command)
	shell.Dir = dir
	out, err := shell.CombinedOutput()
	if err == nil {
		t.Errorf("go test %s: it passes, and the page says that it fails", flags)
	}
	text, _, _ := strings.Cut(string(out), "\nFAIL") // then follow the package and the time
	return text + "\n"
}

var varies = regexp.MustCompile(`\(\d+\.\d+s\)|castaway play \S+|\w+\.go:\d+`)

// same compares two outputs without times, numbers of lines, and names of temporary files.
func same(a, b string) bool { return varies.ReplaceAllString(a, "") == varies.ReplaceAllString(b, "") }

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
