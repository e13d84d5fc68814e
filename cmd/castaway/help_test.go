package main

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// helpOf returns what castaway help prints for the command at path.
func helpOf(t *testing.T, path ...string) string {
	t.Helper()
	var out strings.Builder
	args := append([]string{"help"}, path...)
	if status := cli.Execute(t.Context(), newRootCommand(), args, nil, &out, &out); status != cli.StatusOK {
		t.Fatalf("%s: exit status %d\n%s", args, status, &out)
	}
	return out.String()
}

func TestTopHelpFitsOnScreen(t *testing.T) {
	help := helpOf(t)
	if lines := strings.Count(help, "\n"); lines > 40 {
		t.Errorf("the help has %d lines:\n%s", lines, help)
	}
	for _, cmd := range newRootCommand().Commands() {
		if !cmd.Hidden && !strings.Contains(help, cmd.Name()) {
			t.Errorf("the help does not mention %s", cmd.Name())
		}
	}
}

// Every page fits in 80 columns and lists each flag once, whether or not its flags are grouped.
func TestHelpLayout(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		help := helpOf(t, strings.Fields(cmd.CommandPath())[1:]...)
		for line := range strings.Lines(help) {
			isCommand := strings.HasPrefix(line, "  castaway ") // wrapping would make it harder to copy
			if (len([]rune(line)) > 80+len("\n") && !isCommand) || strings.Contains(line, "[=") {
				t.Errorf("%s: this line is too long, or gives a switch a value:\n%s", cmd.CommandPath(), line)
			}
		}
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			rows := regexp.MustCompile(`(?m)^  (-\w, |    )--`+flag.Name+`\s`).FindAllString(help, -1)
			if cmd.HasParent() && !flag.Hidden && len(rows) != 1 {
				t.Errorf("%s lists --%s %d times", cmd.CommandPath(), flag.Name, len(rows))
			}
		})
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(newRootCommand())
}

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
