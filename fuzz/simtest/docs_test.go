package simtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// codeBlocks returns the blocks in the given language from a Markdown file.
func codeBlocks(t *testing.T, file, language string) (blocks []string) {
	text, err := os.ReadFile("../../" + file)
	if err != nil {
		t.Fatal(err)
	}
	for _, rest := range strings.Split(string(text), "```"+language+"\n")[1:] {
		block, _, _ := strings.Cut(rest, "```")
		blocks = append(blocks, block)
	}
	return blocks
}

// The guide's files pass in another module. With the edits that it suggests, they print the output that it shows.
func TestGuide(t *testing.T) {
	const guide = "docs/test/simulated-cluster.md"
	root, _ := filepath.Abs("../..")
	dir := t.TempDir()
	files := slices.DeleteFunc(codeBlocks(t, guide, "go"), func(s string) bool { return !strings.HasPrefix(s, "package") })

	goTest := func(edits *strings.Replacer, flags string) (string, error) {
		for i, name := range []string{"counter", "leader", "append", "votes"} {
			if err := os.WriteFile(filepath.Join(dir, name+"_test.go"), []byte(edits.Replace(files[i])), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		// Unlike a replace line, a workspace reuses the packages that were compiled for this test.
		const setUp = `test -f go.mod || { go mod init example.com/cluster; go work init . "$0"; }; `
		cmd := exec.Command("sh", "-ec", setUp+"go test -vet=off -v "+flags, root)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "GOWORK=", "TMPDIR="+t.TempDir(),
			"RAPID_SEED=50000", "RAPID_SHRINKTIME=0s", "RAPID_NOFAILFILE=true")
		if !depth.Complete() {
			cmd.Env = append(cmd.Env, "CASTAWAY_SEEDS=5", "RAPID_CHECKS=10")
		}
		out, err := cmd.CombinedOutput()
		return string(out), err
	}

	output, err := goTest(strings.NewReplacer(), "")
	if err != nil || strings.Count(output, "\n--- PASS") != len(files) {
		t.Fatalf("%v\n%s", err, output)
	}
	failures, _ := goTest(strings.NewReplacer(
		"members 5", "bug quorum-miscounted\nmembers 5",
		"simtest.New(t, 3)\n\t\tt.Repeat", "simtest.New(t, 3, simtest.Bug(\"readindex-too-early\"))\n\t\tt.Repeat",
		"b.Votes[name] < n", "true"), "")
	lostState, _ := goTest(strings.NewReplacer("return string(state)", `_ = state; return "{}"`), "-run Votes")
	output += failures + lostState

	// tools/compat/fsm checks the first output in the guide on state machines.
	shown := slices.Concat(codeBlocks(t, guide, "text"), codeBlocks(t, "docs/test/state-machines.md", "text")[1:])
	isSummary := func(block string) bool { return strings.Contains(block, "simtest:") }
	summary := slices.IndexFunc(codeBlocks(t, "README.md", "text"), isSummary)
	shown = append(shown, codeBlocks(t, "README.md", "text")[summary])
	for line := range strings.Lines(strings.Join(shown, "")) {
		if !regexp.MustCompile(linePattern(line)).MatchString(output) {
			t.Errorf("the tests don't print %q", line)
		}
	}
	if t.Failed() {
		t.Log(output)
	}

	isFirstTest := func(block string) bool { return strings.HasSuffix(files[0], "\n\n"+block) }
	if !slices.ContainsFunc(codeBlocks(t, "README.md", "go"), isFirstTest) {
		t.Error("the README lacks the guide's first test")
	}
}

// linePattern returns a regular expression for a line of output in the docs, where "…" stands for any text.
func linePattern(line string) string {
	line = regexp.MustCompile(`/tmp/|\d{6,}(\.[a-z])`).ReplaceAllString(strings.TrimSpace(line), "…$1")
	if !depth.Complete() && regexp.MustCompile(`runs (passed|fail)|Calls:`).MatchString(line) { // it has fewer runs
		line = regexp.MustCompile(` [\d,]+`).ReplaceAllString(line, " …")
	}
	return strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*")
}
