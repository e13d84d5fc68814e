//go:build unix

package compat

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/teach/exercises"
)

// levels returns the levels of "Invent compare-and-swap".
func levels(t *testing.T) (tasks []*exercises.Task) {
	for _, name := range exercises.Names() {
		source, _ := exercises.Source(name)
		task, err := exercises.Parse(source)
		if err != nil {
			t.Fatal(err)
		}
		if task.Dare != "" {
			tasks = append(tasks, task)
		}
	}
	if len(tasks) == 0 {
		t.Fatal("no task is a level")
	}
	return tasks
}

// The levels' commands print what their comments say. They share one store, so none can rely on its revision.
func TestEtcdctlSnippets(t *testing.T) {
	t.Parallel()
	var commands []shellCommand
	var wants []string
	for _, task := range levels(t) {
		if n := len(task.Commands); n == 0 || task.Commands[n-1].Prints == "" {
			t.Errorf("%s has no commands with a result", task.Title)
		}
		for _, c := range task.Commands {
			command := shellCommand{text: c.Text}
			if text, isWatch := strings.CutSuffix(c.Text, "# Ctrl-C"); isWatch {
				command = shellCommand{text: text, stopAfter: 6} // two events
			}
			commands, wants = append(commands, command), append(wants, c.Prints)
		}
	}

	for where, results := range map[string][]shellResult{
		"castaway serve": runInBash(t, startCastaway(t), commands),
		"etcd":           runInBash(t, startRealEtcd(t), commands),
		"the terminal":   runInTerminal(t, commands),
	} {
		for i, got := range results {
			if !strings.Contains(got.output, wants[i]) || (wants[i] == "" && got.status != 0) {
				t.Errorf("%s\nprints with %s\n%s\nwant %q", commands[i].text, where, got, wants[i])
			}
		}
	}
}

// The levels' Go code compiles, and does the same on both servers.
func TestGoSnippets(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("testdata/snippets/main.go.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, task := range levels(t) {
		const format = "func init() { run(%q, func(ctx context.Context, c *v3.Client) error {\n%s}) }\n"
		source = fmt.Appendf(source, format, task.Title, task.Go)
	}
	path := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(path, source, 0o644); err != nil {
		t.Fatal(err)
	}

	program := build(t, "snippets", ".", path)
	for _, server := range []process{startCastaway(t), startRealEtcd(t)} {
		out, err := exec.CommandContext(beforeTimeout(t), program, server.endpoint()).Output()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		golden.Check(t, "testdata/snippets/output.txt", string(out))
	}
}
