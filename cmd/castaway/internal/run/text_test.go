package run

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

func TestFold(t *testing.T) {
	for _, test := range []struct{ lines, want string }{
		{"a b c", "a b c"},
		{"a a", "a a"},
		{"a a a b", "a (3 times until 0.003 s) b"},
		{"a b a b a b a", "a b (these 2 lines 3 times until 0.006 s) a"},
		{"x a b a b a c", "x a b a b a c"},
		{"a b a c a b", "a b a c a b"},
		{"a a a b a a a", "a (3 times until 0.003 s) b a (3 times until 0.007 s)"},
		{"a b b b a b b b", "a b (3 times until 0.004 s) a b (3 times until 0.008 s)"},
	} {
		var out strings.Builder
		f := repeatFolder{out: &out}
		for i, text := range strings.Fields(test.lines) {
			f.addLine(unit.Time(i+1)*unit.Millisecond, text)
		}

		f.flush()
		var got []string
		for line := range strings.Lines(out.String()) {
			_, text, ok := strings.Cut(line, " s  ")
			if !ok {
				text = line
			}
			got = append(got, strings.TrimSpace(text))
		}
		if got := strings.Join(got, " "); got != test.want {
			t.Errorf("%s is printed as\n%s\nwant\n%s", test.lines, got, test.want)
		}
	}
}
