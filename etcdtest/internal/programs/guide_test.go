package programs_test

import (
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
)

const runGuide, exploreGuide = "../../../docs/test/etcd-clients.md", "../../../docs/test/every-schedule.md"

// testdataImportPath stands for the reader's own module.
const testdataImportPath = "github.com/castaway-kv/castaway/etcdtest/internal/programs/testdata"

// TestGuideCode checks that the code in the guides and the README exists in this directory.
func TestGuideCode(t *testing.T) {
	var code strings.Builder
	for _, pattern := range []string{"*.go", "testdata/*/*.go"} {
		names, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			code.WriteString(strings.ReplaceAll(read(t, name), testdataImportPath, "example.com/seats"))
		}
	}

	_, readme, _ := strings.Cut(read(t, "../../../README.md"), "## Testing your etcd code")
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
	checkOutput(t, runGuide)
	checkOutput(t, exploreGuide)
	if depth.Complete() {
		checkOutput(t, "README.md")
	}
}

// testDirs says where in testdata each test of the guides is.
var testDirs = map[string]string{
	"TestBook": "seats", "TestRegistry": "service", "TestStatus": "status", "TestClaim": "claim", "TestRetry": "front",
	"TestAcquire": "lock",
}

var guideStep = regexp.MustCompile("(?s)```(diff\n|console\n\\$ go test )(.*?)```")

// checkOutput follows a guide: it applies each diff, and runs each command. Every command links a test binary, so
// without COMPLETE only the first one runs.
func checkOutput(t *testing.T, guidePath string) {
	text := read(t, guidePath)
	steps := guideStep.FindAllStringSubmatch(text, depth.Count(1, -1))
	if len(steps) == 0 {
		t.Error("the guide shows no output")
	}

	edited := map[string]string{}
	for _, step := range steps {
		kind, block := step[1], step[2]
		if kind == "diff\n" {
			applyDiff(t, block, edited)
			continue
		}

		flags, shown, _ := strings.Cut(block, "\n")
		if printed := runGoTest(t, flags, edited); !equalOutput(printed, lastLines.ReplaceAllString(shown, "")) {
			text = strings.Replace(text, block, flags+"\n"+printed, 1)
		}
	}
	golden.Check(t, guidePath, text)
}

// applyDiff edits a copy of the file in testdata that the diff fits. edited maps the paths of files to their copies.
func applyDiff(t *testing.T, diff string, edited map[string]string) {
	t.Helper()
	before := regexp.MustCompile(`(?m)^(\+.*\n|.)`).ReplaceAllString(diff, "")
	after := regexp.MustCompile(`(?m)^(-.*\n|.)`).ReplaceAllString(diff, "")

	names, _ := filepath.Glob("testdata/*/*.go")
	for _, name := range names {
		path, _ := filepath.Abs(name)
		if code := read(t, cmp.Or(edited[path], path)); strings.Contains(code, before) {
			edited[path] = writeTemp(t, strings.Replace(code, before, after, 1))
			return
		}
	}
	t.Fatalf("no file has this code:\n%s", before)
}

// runGoTest returns the output of go test on the edited files. The flags begin with -run and the name of a test.
func runGoTest(t *testing.T, flags string, edited map[string]string) string {
	t.Helper()
	overlay, err := json.Marshal(map[string]any{"Replace": edited})
	if err != nil {
		t.Fatal(err)
	}

	command := `go test -vet=off -overlay "$0" ` + flags
	shell := exec.CommandContext(t.Context(), "sh", "-c", command, writeTemp(t, string(overlay)))
	shell.Dir = filepath.Join("testdata", testDirs[strings.Fields(flags)[1]])
	if !depth.Complete() {
		shell.Env = append(os.Environ(), "CASTAWAY_SEEDS=10") // instead of the 100 that a reader gets
	}
	out, _ := shell.CombinedOutput() // the output says whether it has failed
	return lastLines.ReplaceAllString(progressLine.ReplaceAllString(string(out), ""), "")
}

func writeTemp(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// progressLine matches what a search prints only on a slow machine.
var progressLine = regexp.MustCompile(`.*(etcdtest: so far: |The search stopped early).*\n`)

// lastLines matches the name of the package and its duration.
var lastLines = regexp.MustCompile(`(?ms)^(FAIL|PASS)$.*`)

var variableParts = regexp.MustCompile(`\(\d+\.\d+s\)|(HTML report|To replay the cluster): .*|\w+\.go:\d+|← \d+`)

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
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.skip=Guide", "-explore", "-castaway.max-schedules=10")
	if out, err := child.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
