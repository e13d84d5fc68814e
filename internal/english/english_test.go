package english

import (
	"strings"
	"testing"
)

func TestCapitalizedList(t *testing.T) {
	for words, want := range map[string]string{"": "", "é": "é", "a b": "A and b", "a b c": "A, b, and c"} {
		if got := Capitalize(List(strings.Fields(words))); got != want {
			t.Errorf("%q: got %q, want %q", words, got, want)
		}
	}
}
