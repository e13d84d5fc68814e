package ctl_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/wasm/internal/ctl"
	"github.com/castaway-kv/castaway/wasm/internal/shell"
)

// translate returns the scenario commands for input, and its errors and notes. It checks that the commands parse.
func translate(t *testing.T, input string) (commands, messages []string) {
	t.Helper()
	var mu sync.Mutex
	synctest.Test(t, func(*testing.T) {
		s := ctl.NewLabSession(func(command string) {
			mu.Lock()
			defer mu.Unlock()
			commands = append(commands, command)
		}, func(e shell.Event) {
			if e.Kind == shell.Stderr {
				messages = append(messages, e.Text)
			} else if e.Note != nil {
				messages = append(messages, e.Note.Text)
			}
		})

		s.Input(input)
		synctest.Wait()
		s.Close()
	})

	for _, command := range commands {
		if _, err := etcdctl.Parse(command); err != nil && command != "unwatch" && command != "progress" {
			t.Errorf("%q becomes %q: %v", input, command, err)
		}
	}
	return commands, messages
}

func TestLab(t *testing.T) {
	for _, c := range []struct{ input, want, message string }{
		{"$ ETCDCTL_API=3 etcdctl --endpoints=a:1 \\\n  put a 'b c'\nOK", `put a "b c"`, ""},
		{"k=x; etcdctl get $k --prefix -w json; etcdctl del a b", "get --prefix x -w json\ndel --prefix a", ""},
		{`printf 'mod("n") = "2"\n\nput n 3\n\n\n' | etcdctl txn`, `txn --compare 'mod("n") = "2"' --then 'put n 3'`, ""},
		{"etcdctl watch --rev=2 foo\netcdctl compact 3", "watch foo --rev=2\ncompaction 3", ""},
		{"etcdctl alarm disarm; etcdctl lease list", "alarm disarm\nlease list", ""},
		{"echo -n -v | etcdctl put k", `put k "-v"`, ""},
		{"lease grant 5 --id=1f\nunwatch\nput -- a -1", "lease grant 5 --id=1f\nunwatch\nput -- a '-1'", ""},
		{"txn --key=k --compare='value=a b'", "txn --key=k --compare='value=a b'", ""},
		{"etcdctl txn --action=k,put,1 --action=compaction", "txn --action=k,put,1 --action=compaction", "no such options"},
		{"get a --print-value-only", "get a", "the Terminal page"},
		{"etcdctl get a -w fields", "get a", "the Terminal page"},
		{"etcdctl lease keep-alive 1f", "lease keep-alive --once 1f", "the Terminal page"},
		{"lock m", "", "the Terminal page"},
		{"sleep 600", "", "the Terminal page"},
		{"sh -c '/bin/sleep 600'", "", "the Terminal page"},
		{"member list", "", "the Terminal page"},
		{"etcdctl endpoint status", "", "the Terminal page"},
		{"id=$(etcdctl lease grant 5)", "", "the Terminal page"},
		{"txn", "", "an empty line ends each list"},
		{"put a", "", "needs 1 argument"},
	} {
		commands, messages := translate(t, c.input)
		got, message := strings.Join(commands, "\n"), strings.Join(messages, "\n")
		if got != c.want || !strings.Contains(message, c.message) || (c.message == "" && message != "") {
			t.Errorf("%s\nbecomes %q with %q, want %q with %q", c.input, got, message, c.want, c.message)
		}
	}
}

func TestComplete(t *testing.T) {
	for line, want := range map[string][]string{
		"etc":                       {"etcdctl "},
		"etcdctl l":                 {"etcdctl lease ", "etcdctl lock "},
		"put a 1; lease g":          {"put a 1; lease grant "},
		"etcdctl -w json get a --r": {"etcdctl -w json get a --rev="},
		"etcdctl del a --pref":      {"etcdctl del a --prefix "},
		"etcdctl get l":             nil,
		"echo l":                    nil,
	} {
		if got := ctl.Complete(line); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}
