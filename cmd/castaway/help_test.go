package main

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// needsUser matches the examples that work on the user's own files or programs, or that run for minutes or until Ctrl-C.
var needsUser = regexp.MustCompile(`submissions/|^castaway (cluster|eventually|serve|verify|repair|restore)\b|` +
	`^etcdctl |--for 10m`)

// The examples of each command run as printed, in order, from an empty directory.
func TestHelpExamples(t *testing.T) {
	depth.SkipIfShort(t, "the examples shrink several failures")
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if cmd.Example != "" {
			t.Run(cmd.CommandPath(), func(t *testing.T) { runExamples(t, cmd.Example) })
		}
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(newRootCommand())
}

func runExamples(t *testing.T, examples string) {
	t.Parallel()
	dir := t.TempDir()
	for line := range strings.Lines(examples) {
		line = strings.TrimSpace(line)
		isPlay := strings.HasPrefix(line, "castaway play")
		if line == "" || line[0] == '#' || needsUser.MatchString(line) || (isPlay && play.HasPlayground()) {
			continue
		}

		shell := exec.CommandContext(t.Context(), "sh", "-c", line)
		shell.Dir = dir
		output, _ := shell.CombinedOutput()

		// Some examples show a failure or a difference. castaway play looks for the playground after its scenario.
		isExpected := regexp.MustCompile(`(?m)^FAIL .* is not linearizable|^The runs differ|built without the playground`)
		status := shell.ProcessState.ExitCode()
		if status != cli.StatusOK && (status == cli.StatusBadInput || !isExpected.Match(output)) {
			t.Errorf("$ %s\nexit status %d\n%s", line, status, output)
		}
	}
}
