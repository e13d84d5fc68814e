package ctl_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
	"github.com/castaway-kv/castaway/wasm/terminal/ctltest"
)

// A wrong flag gets etcdctl's error, and a note with a command that does what was meant.
func TestSuggestionsRun(t *testing.T) {
	const (
		useLease  = "put k v --lease=$ID; lease timetolive $ID --keys"
		getLeases = "lease timetolive $(lease list | tail -1) --keys"
		attached  = "attached keys([k])"
	)

	// output is a part of what the suggestion and the command in then print.
	for _, c := range []struct{ input, err, then, output string }{
		{"ID=$(etcdctl lease grant 10 --output=json | jq -r .ID)", "unknown flag: --output", useLease, attached},
		{"ID=$(etcdctl lease grant 10 -o json | jq '.ID')", "unknown shorthand flag: 'o' in -o", useLease, attached},
		{"ID=$(printf %x $(lease grant 10 --json | jq .ID))", "unknown flag: --json", useLease, attached},
		{"ID=$(lease grant 10 -w json | jq .ID); put k v --lease=$ID", "bad lease ID", getLeases, attached},
		{"etcdctl put k v --ttl 60", "unknown flag: --ttl", getLeases, attached},
		{"etcdctl lease grant --ttl=60", "unknown flag: --ttl", "", "TTL(60s)"},
		{"etcdctl get /a -ojson | jq -r .count", "unknown shorthand flag: 'o' in -ojson", "", "1\n"},
		{"etcdctl -o yaml get /a", "unknown shorthand flag: 'o' in -o", "", `"count":1`},
		{"etcdctl get /a -w yaml", "unsupported output format", "", `"count":1`},
		{"etcdctl member list --format table", "unknown flag: --format", "", "PEER ADDRS"},
		{"etcdctl --endpoints=$ENDPOINTS get /a --output fields", "unknown flag: --output", "", `"Count" : 1`},
		{"etcdctl get / --recursive --sort --quorum=true", "unknown flag: --recursive", "", "/a\n2\n/b\n3\n"},
		{"etcdctl get / --prefix --sort=KEY --order=DESCEND", "unknown flag: --sort", "", "/b\n3\n/a\n2\n"},
		{"etcdctl del / -r", "unknown shorthand flag: 'r' in -r", "", "2\n"},
		{"etcdctl get --all", "unknown flag: --all", "", "/a\n2\n/b\n3\n"},
		{"etcdctl get /a --revision=2 --value-only", "unknown flag: --revision", "", "1\n"},
		{"etcdctl get / -prefix --keys-olny", "unknown shorthand flag: 'p' in -prefix", "", "/a\n\n/b\n"},
		{"etcdctl watch /a --forever", "unknown flag: --forever", "put /a 4", "PUT\n/a\n4\n"},
		{"etcdctl get /a --timeout 5", "unknown flag: --timeout", "", "/a\n2\n"},
		{"etcdctl -C x --ca-file a --cert-file b --key-file c -u root get /a", "unknown shorthand", "", "/a\n2\n"},
		{"etcdctl --endpoint=x get /a", "unknown flag: --endpoint", "", "/a\n2\n"},
		{"etcdctl put k -5 --prev-kv", "unknown shorthand flag: '5' in -5", "get k", "k\n-5\n"},
		{"etcdctl --version", "unknown flag: --version", "", "etcdctl version: 3"},
		{"etcdctl set k 'a set' --ttl 60", `unknown command "set"`, "get k", "k\na set\n"},
		{"etcdctl ls / --recursive", `unknown command "ls"`, "", "/a\n\n/b\n"},
		{"etcdctl ls --recursive /b", `unknown command "ls"`, "", "/b\n"},
		{"etcdctl ls -w json", `unknown command "ls"`, "", `"count":2`},
		{"etcdctl ls 'my dir'", `unknown command "ls"`, "get /a", "/a\n"},
		{"etcdctl ls foo", `unknown command "ls"`, "get /a", "/a\n"},
		{"etcdctl ls -r --sort", `unknown command "ls"`, "", "/a\n\n/b\n"},
		{"etcdctl ls -R /b", `unknown command "ls"`, "", "/b\n"},
		{"etcdctl ls --keys-only --recursive=true /b", `unknown command "ls"`, "", "/b\n"},
		{"etcdctl ls -w json /b", `unknown command "ls"`, "", `"count":1`},
		{"etcdctl ls ''", `unknown command "ls"`, "", "/a\n\n/b\n"},
		{`etcdctl ls "it's"`, `unknown command "ls"`, "get /a", "/a\n"},
		{"etcdctl ls --recursive=false /b", `unknown command "ls"`, "", "/b\n"},
		{"etcdctl del /tools >/dev/null; etcdctl ls", `unknown command "ls"`, "", "/a\n\n/b\n"},
		{"CMD=ls; etcdctl del /tools >/dev/null; etcdctl $CMD", `unknown command "ls"`, "", "/a\n\n/b\n"},
		{"etcdctl ls 'my dir' -r", `unknown command "ls"`, "get /a", "/a\n"},
		{"etcdctl get /a --prefix --recursive", "unknown flag: --recursive", "", "/a\n2\n"},
		{"put 'a -r b' 1 >/dev/null; etcdctl del 'a -r b' -r", "unknown shorthand flag: 'r' in -r", "", "1\n"},
		{"etcdctl ls", `unknown command "ls"`, "", "/a\n\n/b\n"},
		{"etcdctl rm /a", `unknown command "rm"`, "get / --prefix", "1\n/b\n3\n"},
		{"etcdctl del /a –prefix", "castaway: –prefix has a long dash", "get /b", "1\n/b\n3\n"},
		{"etcdctl get /a —rev=2 –w json", "castaway: —rev=2 has a long dash", "", `"mod_revision":2`},
		// Without the flag, this command would do harm.
		{"etcdctl del /a --dry-run", "unknown flag: --dry-run", "get /a", "/a\n2\n"},
		{"etcdctl get /a --limit=all", `invalid argument "all"`, "", "--write-out"},
	} {
		check := func(t *testing.T) {
			terminal := ctltest.New(t)
			run := func(input string) []shell.Event {
				enter(terminal, input)
				return terminal.Take()
			}

			run("put /a 1; put /a 2; put /b 3")

			events := run(c.input)
			if got := ctltest.Output(events); !strings.HasPrefix(got, "Error: "+c.err) {
				t.Errorf("it prints %q, want the error %q", got, c.err)
			}
			var suggestion string
			for _, e := range events {
				if e.Note != nil && e.Note.Text != "" {
					suggestion += e.Note.Suggestion
				}
			}

			if strings.Count(suggestion, "--prefix") > 1 {
				t.Errorf("the suggestion %q repeats a flag", suggestion)
			}

			got := ctltest.Output(run(suggestion)) + ctltest.Output(run(c.then))
			if suggestion == "" || strings.Contains(got, "Error") || !strings.Contains(got, c.output) {
				t.Errorf("the suggestion %q leads to %q, want %q", suggestion, got, c.output)
			}
		}
		t.Run(c.input, func(t *testing.T) { synctest.Test(t, check) })
	}
}
