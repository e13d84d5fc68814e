package ctl_test

import (
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
	"github.com/castaway-kv/castaway/wasm/terminal/ctltest"
)

// A command that would run or grow without end is stopped with a message, and the shell goes on.
func TestLimits(t *testing.T) {
	const big = `x=$(printf %999s); x=$x$x$x$x; x=$x$x$x$x; x=$x$x$x$x; x=$x$x$x$x; `
	nest := func(open, end string) string { return strings.Repeat(open, 50_000) + strings.Repeat(end, 50_000) }
	for _, c := range []struct{ input, want string }{
		{"while true; do :; done", "stopped after 10000 commands"},
		{"until false; do continue; done", "stopped after 10000 commands"},
		{"seq 2000000000", "stopped after 10000 lines"},
		{"seq 2000000000 >/dev/null", "MiB of data"},
		{"seq 2000000000 | tail -1", "MiB of data"},
		{"echo {1..999999999}", "at most 10000 arguments"},
		{"x=a; while true; do x=$x$x; done", "totaling 4 MiB"},
		{big + "while true; do y=$x; done", "MiB of data"},
		{big + `while true; do printf %s "$x"; done`, "MiB of output"},
		{big + `etcdctl put k "$x"; while true; do etcdctl get k >/dev/null; done`, "MiB of data"},
		{big + `while true; do etcdctl put k "$x"; done`, "MiB of data"},
		{"for i in {1..300}; do alias a$i=b; done", "at most 200 variables"},
		{"while true; do sleep 9 & done", "16 jobs are running"},
		{strings.Repeat("etcdctl watch a\n", 17), "16 jobs are running"},
		{`export s='sh -c "$s"'; sh -c "$s"`, "nested too deeply"},
		{strings.Repeat("sudo ", 100) + "true", "nested too deeply"},
		{nest("( ", ")"), "nested too deeply"},
		{"echo " + nest("$(echo ", ")"), "nested too deeply"},
		{"echo $((" + nest("(", ")") + "))", "nested too deeply"},
		{strings.Repeat("true && ", 5000) + "true", "too many parts"},
		{strings.Repeat("cat | ", 5000) + "cat", "too many parts"},
		{strings.Repeat("true && ", 50_000) + "true", "nesting is deeper than"},
		{"cat <<EOF\n" + strings.Repeat("etcdctl put a 1\n", 9000), "the command is too long"},
		{strings.Repeat("\n", 20_000), "the input was ignored"},
		{big + `echo "$x" | grep -E '( *){900}x'`, "MiB of data"},
		{"echo '" + strings.Repeat("[", 900) + strings.Repeat("]", 900) + "' | jq", "nested too deeply"},
	} {
		synctest.Test(t, func(t *testing.T) {
			terminal := ctltest.New(t)
			enter(terminal, c.input)
			if got := ctltest.Output(terminal.Take()); !strings.Contains(got, c.want) {
				t.Errorf("%.60q ends in %q, want %q", c.input, got[max(0, len(got)-200):], c.want)
			}
			enter(terminal, "get a")
			if got := terminal.Take(); ctltest.Output(got) != "" || !ctltest.IsReady(got[len(got)-1]) {
				t.Errorf("after %.60q, get has the events %+v", c.input, got)
			}
		})
	}
}

// The limits on output apply to each response of a watch, not to its whole life.
func TestWatchOutlastsLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		terminal := ctltest.New(t)
		terminal.Run("etcdctl watch a")
		for range 4 {
			enter(terminal, "for i in {1..1000}; do etcdctl put a $i >/dev/null; done")
		}
		if got := strings.Count(ctltest.Output(terminal.Take()), "PUT\na\n"); got != 4000 {
			t.Errorf("got %d events, want 4000", got)
		}
	})
}

// No input makes the terminal panic or leak a goroutine, and Ctrl-C always leads back to a working prompt.
func FuzzTerminal(f *testing.F) {
	files, _ := filepath.Glob("testdata/*.txt")
	if len(files) == 0 {
		f.Fatal("found no transcripts")
	}
	for _, file := range files {
		inputs := readInputs(f, file)
		for _, input := range inputs {
			f.Add(input)
		}
	}

	f.Fuzz(func(t *testing.T, input string) {
		synctest.Test(t, func(t *testing.T) {
			terminal := ctltest.New(t)
			terminal.Run("put a 1; put b 2; del a; id=$(lease grant 4 | cut -d' ' -f2); put c 3 --lease=$id")
			terminal.Input(input)
			time.Sleep(5 * time.Second)
			enter(terminal, "^C")
			terminal.Take()
			enter(terminal, `\echo alive`)
			for _, e := range terminal.Take() {
				if e.Kind == shell.Stdout && e.Text == "alive" {
					return
				}
			}
			t.Error("the shell does not respond")
		})
	})
}
