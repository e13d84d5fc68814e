package ctl_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
	"github.com/castaway-kv/castaway/wasm/terminal/ctltest"
)

// The files in testdata are sessions. Each case is an input, a line "----", the resulting events, and a line "====".
// An input can also be ^C, "^C JOB", ^D, or "+5s" to let time pass.
func TestTranscripts(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.txt")
	if len(files) == 0 {
		t.Fatal("found no transcripts")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { checkTranscript(t, file) })
		})
	}
}

func readInputs(t testing.TB, file string) (inputs []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for c := range strings.SplitSeq(strings.TrimSuffix(string(text), "====\n"), "====\n") {
		input, _, _ := strings.Cut(c, "----\n")
		inputs = append(inputs, strings.TrimSuffix(input, "\n"))
	}
	return inputs
}

func checkTranscript(t *testing.T, file string) {
	terminal := ctltest.New(t)
	leases := leaseNames{}
	inputs := readInputs(t, file)
	var rewritten strings.Builder
	for _, input := range inputs {
		enter(terminal, input)
		got := leases.replace(formatEvents(terminal.Take()))
		fmt.Fprintf(&rewritten, "%s\n----\n%s====\n", input, got)
	}
	golden.Check(t, file, rewritten.String())
}

func enter(terminal *ctltest.Terminal, input string) {
	var job int
	if d, err := time.ParseDuration(input); err == nil {
		time.Sleep(d)
	} else if n, _ := fmt.Sscanf(input, "^C %d", &job); n == 1 || input == "^C" {
		terminal.Interrupt(job)
	} else if input == "^D" {
		terminal.EndInput()
	} else {
		terminal.Input(input)
	}
	synctest.Wait()
}

// formatEvents lists the events job by job, because jobs run concurrently.
func formatEvents(events []shell.Event) string {
	slices.SortStableFunc(events, func(a, b shell.Event) int { return a.Job - b.Job })
	var text strings.Builder
	for _, e := range events {
		line := ""
		switch e.Kind {
		case shell.Echo:
			line = string(e.Prompt) + e.Text
			if e.Prompt == shell.InputPrompt {
				line = "< " + e.Text
			}
		case shell.Stdout:
			line = "| " + e.Text
		case shell.Stderr:
			line = "! " + e.Text
		case shell.Remark:
			line = "    " + formatNote(e.Note)
		case shell.Ended:
			line = fmt.Sprintf("(exit status %d)", e.Status)
			if e.Status == 0 && e.Job == 0 {
				continue
			}
		case shell.Ready:
			line = fmt.Sprintf("(waits after %q)", e.Prompt)
			if e.Prompt == shell.CommandPrompt {
				continue
			}
		case shell.Skipped, shell.Started, shell.Changed:
			line = fmt.Sprintf("(%s) %s", strings.TrimSpace(string(e.Kind)+" "+string(e.State)), e.Text)
		}
		if e.Job != 0 {
			line = fmt.Sprintf("[%d] %s", e.Job, line)
		}
		text.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return text.String()
}

func formatNote(n *shell.Note) string {
	text := "note:"
	if n.Failed {
		text += " failed"
	}
	if n.Revision != 0 {
		text += fmt.Sprint(" revision ", n.Revision)
	}
	if n.Text != "" {
		text += " " + n.Text
	}
	if n.Suggestion != "" {
		text += fmt.Sprintf(" %q", n.Suggestion)
	}
	return text
}

// leaseNames numbers the IDs that the node chooses.
type leaseNames map[string]string

var leaseID = regexp.MustCompile(`\b[0-9a-f]{13,16}\b`)

func (names leaseNames) replace(text string) string {
	return leaseID.ReplaceAllStringFunc(text, func(id string) string {
		if id = strings.TrimLeft(id, "0"); names[id] == "" {
			names[id] = fmt.Sprint("ID", len(names)+1)
		}
		return names[id]
	})
}

// Each block of the tutorials page can be pasted with its output, and then prints that output.
func TestPasteTutorials(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/learn/tutorials.md")
	if err != nil {
		t.Fatal(err)
	}

	blocks := regexp.MustCompile("(?s)```console\n(.*?)\n```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) < 10 {
		t.Fatalf("found only %d blocks", len(blocks))
	}

	ignored := regexp.MustCompile(`(?m)^\$ .*<<EOF\n(?s:.*?)\nEOF$|^\$ .*|^\^C$|[0-9a-f]{16}|remaining\(\d+s\)`)
	words := func(text string) string { return strings.Join(strings.Fields(ignored.ReplaceAllString(text, "")), " ") }
	synctest.Test(t, func(t *testing.T) {
		terminal := ctltest.New(t)
		for _, block := range blocks {
			enter(terminal, block[1])
			if got := ctltest.Output(terminal.Take()); words(got) != words(block[1]) {
				t.Errorf("%s\n---- prints\n%s", block[1], got)
			}
		}
	})
}
