package overlaytest

import (
	"strings"
	"testing"
)

func TestEditsOfOneLineCombine(t *testing.T) {
	sources := map[string]string{"x.go": "if ok {"}
	for _, bug := range []string{"a", "b"} {
		if err := Replace("x.go", "ok", "OLD && !INJECTED").apply(sources, ".", bug); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := sources["x.go"], `if ok && !(injectedBug == "b") && !(injectedBug == "a") {`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestOldTextMustOccurOnce(t *testing.T) {
	for source, want := range map[string]string{"if other {": "0 times", "if ok && ok {": "2 times"} {
		err := Replace("x.go", "ok", "OLD && !INJECTED").apply(map[string]string{"x.go": source}, ".", "a")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", source, err, want)
		}
	}
}
