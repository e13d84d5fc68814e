//go:build unix

package compat

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/wasm/terminal/ctltest"
)

// shellCommand is a command for bash or the Terminal page, which can have several lines.
type shellCommand struct {
	text string
	// stopAfter, if not 0, is the number of lines of output after which the command gets Ctrl-C.
	stopAfter int
}

// shellResult is what a command prints, on standard output and standard error together, and its exit status.
type shellResult struct {
	output string
	status int
}

func (r shellResult) String() string { return fmt.Sprintf("%sexit status %d", r.output, r.status) }

// runInBash runs commands in one shell, with the real etcdctl.
func runInBash(t *testing.T, server process, commands []shellCommand) (results []shellResult) {
	t.Helper()
	var script strings.Builder
	script.WriteString(shellFunctions + "exec 2>&1 </dev/null\n")
	for _, c := range commands {
		if c.stopAfter > 0 { // without job control, a job would ignore SIGINT
			c.text = fmt.Sprintf(": >printed; set -m; %s >printed 2>&1 & set +m; await_lines %d\n"+
				"{ kill -INT $!; wait $!; code=$?; } 2>/dev/null; cat printed; (exit $code)", c.text, c.stopAfter)
		}
		fmt.Fprintf(&script, "%s\nprintf '\\036%%d\\036' $?\n", c.text)
	}

	client := etcdctl{buildEtcdctl(t), server.endpoint(), t.TempDir()}
	cmd := client.command(beforeTimeout(t), "exec bash -c \"$script\"")
	cmd.Env = append(cmd.Env, "script="+script.String())
	out, err := cmd.Output()
	parts := strings.Split(strings.ReplaceAll(string(out), client.endpoint, "127.0.0.1:2379"), "\036")
	if err != nil || len(parts) != 2*len(commands)+1 {
		t.Fatalf("bash: %v\n%s", err, out)
	}

	for i := range commands {
		status, _ := strconv.Atoi(parts[2*i+1])
		results = append(results, shellResult{parts[2*i], status})
	}
	return results
}

// runInTerminal runs commands in the engine of the Terminal page.
func runInTerminal(t *testing.T, commands []shellCommand) (results []shellResult) {
	t.Helper()
	terminal := ctltest.New(t)
	for _, c := range commands {
		output, status := terminal.Exec(t, c.text, c.stopAfter)
		results = append(results, shellResult{output, status})
	}
	return results
}

// terminalDifferences is all that is normalized before the outputs are compared.
var terminalDifferences = []struct {
	// command selects the commands that the rule applies to.
	command, pattern, replacement string
}{
	// The terminal has no log of etcd's client, and has help texts of its own.
	{``, `(?m)^\{"level":"warn".*\n`, ""},
	{``, `(?s)\nUsage:\n.*`, "\nUsage:\n"},
	// Each server chooses the IDs of its cluster, its member and its leases. The tests' own IDs are short.
	{``, `\b(0?0?0?[1-9a-f][0-9a-f]{11,15}|[1-9]\d{14,19})\b`, "ID"},
	// A new etcd starts in term 2, and a new node in term 1.
	{``, `("raft_term":|"RaftTerm" : )[12]\b`, "${1}TERM"},
	// Time passes.
	{`timetolive`, `(remaining\(|"ttl":|"TTL" : )[1-9]\d*`, "${1}N"},
	{`health|defrag`, `\b[\d.]+[nµm]?s\b`, "TIME"},
	// The two servers have different addresses, files and logs, and so their tables have different widths.
	{`member|endpoint`, `http://localhost:2379`, "127.0.0.1:2379"},
	{`endpoint status`, `(?i)("(raft(Term|Index|AppliedIndex)|dbSize(InUse)?)" ?: ?)\d+`, "${1}N"},
	{`endpoint status`, `[\d.]+ k?B\b|\d+%`, "SIZE"},
	{`endpoint status`, `(false[, │]+)\d+([, │]+)\d+([, │]+)\d+`, "${1}N${2}N${3}N"},
	{`(member|endpoint) .*table`, `([ ─])[ ─]+`, "$1"},
}

func (r shellResult) normalized(command string) shellResult {
	for _, d := range terminalDifferences {
		if regexp.MustCompile(d.command).MatchString(command) {
			r.output = regexp.MustCompile(d.pattern).ReplaceAllString(r.output, d.replacement)
		}
	}
	return r
}

var stopComment = regexp.MustCompile(` +# Ctrl-C after (\d+) lines?$`)

// The Terminal page prints what bash and the real etcdctl print, and has the same exit statuses.
func TestTerminal(t *testing.T) {
	t.Parallel()
	script, err := os.ReadFile("testdata/terminal.console")
	if err != nil {
		t.Fatal(err)
	}

	var commands []shellCommand
	withoutHeadings := regexp.MustCompile(`(?m)^\n?## .*\n`).ReplaceAllString(string(script), "")
	for _, text := range strings.Split(withoutHeadings, "\n$ ")[1:] {
		c := shellCommand{text: strings.TrimSuffix(text, "\n")}
		if m := stopComment.FindStringSubmatch(c.text); m != nil {
			c.text = strings.TrimSuffix(c.text, m[0])
			c.stopAfter, _ = strconv.Atoi(m[1])
		}
		commands = append(commands, c)
	}
	if len(commands) < 100 {
		t.Fatalf("found only %d commands", len(commands))
	}

	wants, gots := runInBash(t, startRealEtcd(t), commands), runInTerminal(t, commands)
	for i, c := range commands {
		if want, got := wants[i].normalized(c.text), gots[i].normalized(c.text); got != want {
			t.Errorf("%s\nprints with etcdctl\n%s\nand in the terminal\n%s",
				c.text, indent(want.String()), indent(got.String()))
		}
	}
	t.Logf("compared %d commands", len(commands))
}

// The commands of docs/learn/tutorials.md print what that page says, with the real etcdctl and on the Terminal page.
func TestTutorialsPage(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/learn/tutorials.md")
	if err != nil {
		t.Fatal(err)
	}

	var commands []shellCommand
	var printed []string
	for _, block := range regexp.MustCompile("(?s)```\\w*(\n.*?)\n```").FindAllStringSubmatch(string(page), -1) {
		for _, step := range strings.Split(block[1], "\n$ ")[1:] {
			text, output, _ := strings.Cut(step+"\n", "\n")
			if strings.HasSuffix(text, "<<EOF") {
				text, output, _ = strings.Cut(step+"\n", "\nEOF\n")
				text += "\nEOF"
			}
			c := shellCommand{text: text}
			if before, isStopped := strings.CutSuffix(output, "^C\n"); isStopped {
				output, c.stopAfter = before, strings.Count(before, "\n")
			}
			commands, printed = append(commands, c), append(printed, output)
		}
	}

	if len(commands) != strings.Count(string(page), "\n$ ") || len(commands) < 50 {
		t.Fatalf("found only %d commands", len(commands))
	}
	for name, results := range map[string][]shellResult{
		"etcdctl": runInBash(t, startRealEtcd(t), commands), "the terminal": runInTerminal(t, commands),
	} {
		for i, c := range commands {
			got, want := results[i].normalized(c.text), shellResult{output: printed[i]}.normalized(c.text)
			if strings.TrimSpace(got.output) != strings.TrimSpace(want.output) {
				t.Errorf("%s\nprints with %s\n%s\nand the page says\n%s",
					c.text, name, indent(got.output), indent(want.output))
			}
		}
	}
	t.Logf("checked %d commands", len(commands))
}
