package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/linearize/model"
)

// testedDocuments are the documents whose commands are run.
var testedDocuments = []string{
	"README.md", "docs/test/histories.md", "docs/learn/examples.md",
	"docs/test/experiments.md", "docs/reference/scenario.md", "docs/learn/logs.md",
}

// TestReadme runs what the documents show, in an empty directory. Each line of a console block that begins with
// "$ castaway" is a command, and what follows is all that it prints. TestMain has put castaway on the PATH.
func TestReadme(t *testing.T) {
	for _, file := range testedDocuments {
		t.Run(file, func(t *testing.T) { runConsoleBlocks(t, filepath.Join("../..", file)) })
	}
}

// The guides' tables have a row for every value of --model and --profile.
func TestGuidesListChoices(t *testing.T) {
	checkRow := func(guide, name string) {
		text, err := os.ReadFile("../../docs/test/" + guide)
		if err != nil {
			t.Fatal(err)
		}
		if !regexp.MustCompile("(?m)^\\| [^|]*`" + name + "`").Match(text) {
			t.Errorf("%s has no row for %s", guide, name)
		}
	}
	for _, m := range model.All {
		checkRow("histories.md", m.Name)
	}
	for _, p := range generate.Profiles {
		checkRow("fuzz.md", p.Name)
	}
}

func runConsoleBlocks(t *testing.T, path string) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	if saved := savedScenario.FindSubmatch(text); saved != nil {
		if err := os.WriteFile(filepath.Join(dir, string(saved[2])), saved[1], 0o644); err != nil {
			t.Fatal(err)
		}
	}

	commands := 0
	now := string(text)
	for _, block := range strings.Split(string(text), "```console\n")[1:] {
		block, _, _ = strings.Cut(block, "```")
		for _, step := range strings.Split("\n"+block, "\n$ ")[1:] {
			command, want, _ := strings.Cut(step, "\n")
			if !strings.HasPrefix(command, "castaway ") {
				continue
			}

			shell := exec.CommandContext(t.Context(), "sh", "-c", command)
			shell.Dir = dir
			got, err := shell.CombinedOutput()
			if showsFailure := failedResult.MatchString(want); (err != nil) != showsFailure {
				t.Errorf("$ %s\nthe error is %v, but the document shows\n%s", command, err, want)
			}

			printed := strings.TrimRight(string(got), "\n")
			want = strings.TrimRight(want, "\n")
			if !isExcerpt(want, printed) {
				now = strings.Replace(now, "$ "+command+"\n"+want, "$ "+command+"\n"+printed, 1)
			}
			commands++
		}
	}
	golden.Check(t, path, now)
	if commands == 0 {
		t.Error("it shows no command")
	}
}

// savedScenario matches the first scenario of a document, and the name under which the reader is told to save it.
var savedScenario = regexp.MustCompile("(?s)```scenario\n(.*?)```.*Save the text as `(\\S+)`")

var failedResult = regexp.MustCompile(`(?m)^(FAIL|NO VERDICT) `)

// isExcerpt reports whether shown is the printed text, except that a line "…" stands for any lines.
func isExcerpt(shown, printed string) bool {
	pattern := strings.ReplaceAll(regexp.QuoteMeta("\n"+shown), "\n…", `(\n.*)*`)
	return regexp.MustCompile(`\A` + pattern + `\z`).MatchString("\n" + printed)
}
