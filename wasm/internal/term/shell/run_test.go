package shell

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/syntax"
)

// A program gets the arguments that ShellJoin was given.
func TestJoinRoundTrip(t *testing.T) {
	word := rapid.StringOf(rapid.RuneFrom([]rune("a1 \t'\"\\$`*?{},.#;&|<>()!~=-é")))
	rapid.Check(t, func(rt *rapid.T) {
		want := rapid.SliceOfN(word, 1, 4).Draw(rt, "arguments")
		var got []string
		synctest.Test(t, func(*testing.T) {
			s := NewSession(Config{Emit: func(Event) {}, Etcdctl: func(_ context.Context, p *Process) int {
				got = p.Args
				return 0
			}})
			s.Input("etcdctl " + syntax.ShellJoin(want))
			synctest.Wait()
			s.Close()
		})
		if !slices.Equal(got, want) {
			rt.Fatalf("%s has the arguments %q, want %q", syntax.ShellJoin(want), got, want)
		}
	})
}

// The help text names every built-in filter and tool.
func TestHelpIsComplete(t *testing.T) {
	var text strings.Builder
	help(t.Context(), &Process{runner: &runner{stdout: &text}})
	unlisted := strings.Fields("true false : [ clear help break continue exit unalias unset sudo bash egrep")
	words := strings.FieldsFunc(text.String(), func(r rune) bool { return strings.ContainsRune(" ,\n", r) })
	for name := range builtins {
		if !slices.Contains(words, name) && !slices.Contains(unlisted, name) {
			t.Errorf("help does not mention %s", name)
		}
	}
}
