package statediff

import (
	"strings"
	"testing"
)

func TestExcerpts(t *testing.T) {
	for _, filler := range []string{"", "a", "€", "\x80"} {
		long := strings.Repeat(filler, 500)
		x, y := Excerpts(long+"left"+long, long+"right"+long)
		if !strings.Contains(x, "left") || !strings.Contains(y, "right") || len(x) > 450 {
			t.Errorf("%q: %s and %s", filler, x, y)
		}
		if x, y := Excerpts(long, long+"!"); x == y {
			t.Errorf("%q: both are %s", filler, x)
		}
	}
}

func TestEquivalent(t *testing.T) {
	if !Equivalent(`{"a":[]}`, `{"a":null}`) || Equivalent(`{"a":[0]}`, `{"a":null}`) {
		t.Error("exactly the empty list is equivalent to null")
	}
}
