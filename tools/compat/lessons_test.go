//go:build unix

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// lessonCommand matches an item of a numbered list that begins with a command. Later code spans are its output.
	lessonCommand = regexp.MustCompile("(?m)^\\d+\\. `([^`]+)`(.*)$")
	codeSpan      = regexp.MustCompile("`([^`]+)`")
)

// The commands at the end of each lesson on transactions print what the lesson says, with etcd and with castaway.
func TestLessonCommands(t *testing.T) {
	tasks, _ := filepath.Glob("../../teach/lessons/en/*.task")
	if len(tasks) == 0 {
		t.Fatal("found no lessons")
	}

	program := buildEtcdctl(t)
	for _, task := range tasks {
		text, err := os.ReadFile(strings.TrimSuffix(task, ".task") + ".md")
		if err != nil {
			t.Fatal(err)
		}
		items := lessonCommand.FindAllStringSubmatch(string(text), -1)
		t.Run(filepath.Base(task), func(t *testing.T) {
			t.Parallel()
			checkLessonCommands(t, etcdctl{program, startRealEtcd(t).endpoint(), t.TempDir()}, items)
			checkLessonCommands(t, etcdctl{program, startCastaway(t).endpoint(), t.TempDir()}, items)
		})
	}
}

// checkLessonCommands runs the commands in one shell, because they share variables.
func checkLessonCommands(t *testing.T, client etcdctl, items [][]string) {
	t.Helper()
	const separator = "--next--"
	var script strings.Builder
	for _, item := range items {
		if strings.Contains(item[2], "Ctrl-C") {
			script.WriteString("until_lines 6 ") // two events
		}
		script.WriteString(item[1] + "\necho " + separator + "\n")
	}

	outputs := strings.Split(client.run(t, script.String()), separator)
	if len(items) == 0 || len(outputs) != len(items)+1 {
		t.Fatalf("%d commands printed %q", len(items), outputs)
	}

	for i, item := range items {
		if item[2] == "" && strings.Contains(outputs[i], "Error") {
			t.Errorf("%s\nfails:\n%s", item[1], indent(outputs[i]))
		}
		for _, want := range codeSpan.FindAllStringSubmatch(item[2], -1) {
			if !strings.Contains(outputs[i], want[1]) {
				t.Errorf("%s\nprints\n%s\nand the lesson says %s", item[1], indent(outputs[i]), want[1])
			}
		}
	}
}
