// Package guide tests the code and output in docs/teach/your-raft.md and docs/reference/rafttest.md.
package guide

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

const (
	guidePath     = "../../../docs/teach/your-raft.md"
	referencePath = "../../../docs/reference/rafttest.md"
	// driveExample runs in the module that may depend on etcd's raft.
	driveExample = "../../../tools/compat/libraries/etcd_test.go"
)

// TestCode compares the code in the guide and the reference with the files of the examples.
func TestCode(t *testing.T) {
	code := readAll(t, "testdata/*/*.go", "../virtual/*.go")
	blocks := strings.Split(read(t, guidePath)+read(t, referencePath), "```go\n")[1:]
	for _, block := range blocks {
		if block, _, _ = strings.Cut(block, "```"); !strings.Contains(code, block) {
			t.Errorf("no file has this code:\n%s", block)
		}
	}
	if len(blocks) == 0 {
		t.Error("there is no code")
	}
}

func TestDriveExampleIsShort(t *testing.T) {
	code := read(t, driveExample)
	if lines := strings.Count(code, "\n") - strings.Count(code, "\n\n"); lines > 50 {
		t.Errorf("the glue has %d lines that are not blank, want at most 50", lines)
	}
}

// TestExamples runs the examples with a correct Raft.
func TestExamples(t *testing.T) {
	for _, example := range []string{"netrpc", "messages", "service"} {
		t.Run(example, func(t *testing.T) {
			if output, err := goTest(t, example, fmt.Sprint(". -castaway.seeds=", depth.Count(2, 20))); err != nil {
				t.Errorf("%v\n%s", err, output)
			}
		})
	}
}

var (
	variableParts  = regexp.MustCompile(`\(\d+\.\d+s\)|\S*castaway-\w+-\d+`)
	trailingSpaces = regexp.MustCompile(`(?m) +$`)
)

// TestOutput runs the example whose Raft makes a mistake, and compares what it prints with the guide.
func TestOutput(t *testing.T) {
	const prompt = "```console\n$ go test "
	text := read(t, guidePath)
	_, block, _ := strings.Cut(text, prompt)
	block, _, _ = strings.Cut(block, "```")
	flags, shown, ok := strings.Cut(block, "\n")
	if !ok {
		t.Fatal("the guide shows no output")
	}

	// With the default limit, a slow machine would remove fewer faults.
	const noLimit = " -castaway.shrink-for=24h0m0s"
	printed, err := goTest(t, "labs", flags+noLimit)
	if err == nil {
		t.Error("the test has passed")
	}

	printed = strings.NewReplacer(noLimit, "", "up to 24h0m0s", "up to 1m0s").Replace(printed)
	printed, _, _ = strings.Cut(printed, "\nFAIL") // drop the package name and the duration
	printed = trailingSpaces.ReplaceAllString(printed+"\n", "")
	if variableParts.ReplaceAllString(printed, "") != variableParts.ReplaceAllString(shown, "") {
		golden.Check(t, guidePath, strings.Replace(text, prompt+block, prompt+flags+"\n"+printed, 1))
	}
}

func TestReferenceNamesEachProperty(t *testing.T) {
	for p := range trace.Properties {
		if !strings.Contains(read(t, referencePath), "\n| "+string(p)+" |") {
			t.Errorf("the reference does not explain %s", p)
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
