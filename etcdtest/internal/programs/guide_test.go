package programs_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/depth"
	"github.com/castaway-kv/castaway/internal/golden"
)

const runGuide, exploreGuide = "../../../docs/test/etcd-clients.md", "../../../docs/test/every-schedule.md"

// TestGuideCode checks that the code in the guides and the README exists in this directory.
func TestGuideCode(t *testing.T) {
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

	_, readme, _ := strings.Cut(read(t, "../../../README.md"), "## Fault-injection tests")
	readme, _, _ = strings.Cut(readme, "\n## ")
	for _, text := range []string{read(t, runGuide), read(t, exploreGuide), readme} {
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

// TestGuideOutput runs the tests that the guides show, and compares their output.
func TestGuideOutput(t *testing.T) {
	depth.SkipIfShort(t, "it repeats each test many times, to find the faults that matter")
	checkOutput(t, runGuide, "testdata/seats")
	checkOutput(t, exploreGuide, "testdata/status")
}

// checkOutput checks the commands of a guide, whose reader has pasted the test in dir.
func checkOutput(t *testing.T, guidePath, dir string) {
	text := read(t, guidePath)
	now := text
	blocks := strings.Split(text, "```console\n$ go test ")[1:]
	for _, block := range blocks {
		block, _, _ = strings.Cut(block, "```")
		flags, shown, _ := strings.Cut(block, "\n")
		printed := runGoTest(t, dir, flags)
		if equalOutput(printed, shown) {
			continue
		}
		now = strings.Replace(now, block, flags+"\n"+printed, 1)
	}
	if len(blocks) == 0 {
		t.Error("the guide shows no output")
	}
	golden.Check(t, guidePath, now)
}

// runGoTest returns the output of go test with the given flags. For this package, it reuses the test binary.
func runGoTest(t *testing.T, dir, flags string) string {
	t.Helper()
	command := "go test " + flags
	if rest, ours := strings.CutPrefix(flags, "./internal/programs "); ours {
		command, dir = "'"+os.Args[0]+"'"+strings.ReplaceAll(" "+rest, " -", " -test."), "."
	}

	shell := exec.CommandContext(t.Context(), "sh", "-c", command)
	shell.Dir = dir
	out, _ := shell.CombinedOutput() // the output says whether it has failed
	return lastLines.ReplaceAllString(string(out), "")
}

// lastLines matches the name of the package and its duration.
var lastLines = regexp.MustCompile(`(?ms)^(FAIL|PASS)$.*`)

var variableParts = regexp.MustCompile(`\(\d+\.\d+s\)|To (see it|replay the cluster): .*|\w+\.go:\d+|← \d+`)

// equalOutput compares two outputs, ignoring durations, line numbers and the names of temporary files.
func equalOutput(a, b string) bool {
	return variableParts.ReplaceAllString(a, "") == variableParts.ReplaceAllString(b, "")
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The child process skips the tests of the guide, including this one.
func TestGuideProgramsUnderExplore(t *testing.T) {
	depth.SkipIfShort(t, "it runs all programs again")
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.skip=Guide", "-explore", "-castaway.schedules=10")
	if out, err := child.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
