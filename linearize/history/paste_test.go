package history_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/linearize/history"
)

const logPrefix = "INFO [2024-01-01 12:00:01,123] jepsen worker 0 - jepsen.util "

// plainHistories holds the same operations as columns and as maps.
var plainHistories = [][]string{
	{"0 :invoke :add 12", "0 :ok :add 12", "1 :invoke :read nil", "1 :ok :read #{12 34}"},
	{
		"{:process 0, :type :invoke, :f :add, :value 12}", "{:process 0, :type :ok, :f :add, :value 12}",
		"{:process 1, :type :invoke, :f :read, :value nil}", "{:process 1, :type :ok, :f :read, :value #{12 34}}",
	},
}

const plainOperations = "add 12: 12; read: [12 34]; "

// readOperations returns the calls and results in text.
func readOperations(text string) (operations string, err error) {
	entries, _, err := readAll(text, history.Options{})
	for i := range entries {
		operations += fmt.Sprintf("%s: %s; ", entries[i].DescribeCall(), entries[i].DescribeResult())
	}
	return operations, err
}

// pastes returns lines with each combination of prompts and decorations.
func pastes(lines []string) (texts []string) {
	for _, format := range []string{
		"%s\n", "  %s\r\n", "> %s\n", "\x1b[1;32m%s\x1b(B\x1b[m\n", "control_1  | %s\n", "2024-01-01T12:00:01.123Z %s\n",
		logPrefix + "%s\n", "\x1b[32m" + logPrefix + "\x1b[0m%s\n", "2024-01-01 12:00:01{GMT}\tINFO\tjepsen.print: %s\n",
	} {
		var body strings.Builder
		for _, line := range lines {
			fmt.Fprintf(&body, format, line)
		}
		for _, prompt := range []string{"$ ", "# ", "[me@n1 x]$ ", "(venv) % ", "\x1b]0;me\a\x1b[1mme@n1:~\x1b[m$ ", "```"} {
			texts = append(texts, prompt+"cat history\n"+body.String()+prompt, body.String()+prompt+"\n")
		}
	}
	return texts
}

func TestPastesAreRead(t *testing.T) {
	columns, maps := strings.Join(plainHistories[0], "\n"), strings.Join(plainHistories[1], "\n")
	texts := []string{
		"$ cat history.edn\n[" + strings.ReplaceAll(maps, ",", ",\n") + "]\n$ ",
		strings.ReplaceAll(maps, "2", "\x1b[31m2\x1b[m"), // as grep marks a match
		strings.ReplaceAll(maps, ":f :add", `:f :add, :note "jepsen.util"`),
		strings.Replace(columns, ":ok :add 12", ":ok :add 12 slow in jepsen.util", 1),
		strings.Replace(columns, ":ok :add 12", ":ok :add 12 slow\n  Detail: {:node n1}\n  Hint: wait", 1),
		columns + "\nINFO [main] jepsen.core {:valid? false,\n :op\n {:process 1, :type :ok, :f :read}}\nAnalysis invalid!",
	}
	for _, lines := range plainHistories {
		texts = append(texts, pastes(lines)...)
	}

	for _, text := range texts {
		if got, err := readOperations(text); err != nil || got != plainOperations {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func TestEscapesInStringsAreData(t *testing.T) {
	got, err := readOperations("{:process 0, :type :invoke, :f :write, :value \"\x1b[1ma\"}")
	if err != nil || !strings.Contains(got, "\x1b[1ma") {
		t.Errorf("%q, %v", got, err)
	}
}

// Without its last response, a history would still be well-formed, so only the reader can notice the damage.
func TestDamagedLinesAreRefused(t *testing.T) {
	for i, damaged := range [][]string{
		{
			"l :ok :read #{12 34}", ":1 :ok :read 2", ":ok :read 2", "1 ok :read 2", "1 :ok read 2", "1:ok :read 2", "1",
			"\u00a0-\u00a01\u00a0:ok\u00a0:read\u00a0\"a\"",
			"12:00:01 1 :ok :read 2", "2 :invoke :read nil 1 :ok :read 2", "1 :ok :read 1\x1b2", plainHistories[1][3],
		},
		{
			":process 1, :type :ok, :f :read, :value 2}", "34}}", "{:process 1, :type :ok, :f :read, :value #{12",
			"12: " + plainHistories[1][3], "{:process 1, :type :ok, :f :read, :value 1\x1b2}", plainHistories[0][3],
		},
	} {
		for _, line := range damaged {
			for _, text := range pastes(append(plainHistories[i][:3:3], line)) {
				if _, err := readOperations(text); !errors.As(err, new(*history.Error)) {
					t.Errorf("%q is accepted", text)
				}
			}
		}
	}
}

func TestRefusalNamesTheLine(t *testing.T) {
	for _, lines := range plainHistories {
		for _, text := range []string{
			lines[0] + "\nWARN slow\n1 ok :read 2",
			"$ cat\n" + lines[0] + "\n...\n" + lines[1],
			"$ cat\n" + lines[0] + "\nnode 1: " + lines[1],
			"$ cat\n" + lines[0] + "\n" + logPrefix + "\n",
			"$ cat\n" + lines[2] + "\n> " + strings.Replace(lines[3], " 34", "\n> 34", 1),
		} {
			if _, err := readOperations(text); err == nil || !strings.HasPrefix(err.Error(), "line 3: ") {
				t.Errorf("%q: %v", text, err)
			}
		}
	}
}
