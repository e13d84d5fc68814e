package syntax

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func newTestReader(t *testing.T, line string) Reader {
	t.Helper()
	words, _, err := Split(line)
	if err != nil {
		t.Fatal(err)
	}
	return NewReader(words, len(line))
}

func TestSplit(t *testing.T) {
	words, comment, err := Split(` put a"b\t"'c'\ d '#' # why`)
	want := []Word{{"put", 1, 4, false}, {"ab\tc d", 5, 17, false}, {"#", 18, 21, true}}
	if err != nil || comment != "# why" || !slices.Equal(words, want) {
		t.Errorf("got %v, %q, %v; want %v", words, comment, err, want)
	}
}

func TestErrorColumnCountsCharacters(t *testing.T) {
	for _, line := range []string{`größe 'open`, `größe "\q"`, `größe \`, "größe \xff", "größe \x1b"} {
		_, _, err := Split(line)
		err = cmp.Or(CheckText(line), err)
		if got := Column(line, OffsetOf(err, 0)); got != 7 {
			t.Errorf("%q: %v in column %d, want 7", line, err, got)
		}
		if got := OffsetOf(WithoutOffset(err), -1); got != -1 {
			t.Errorf("%q: WithoutOffset kept offset %d", line, got)
		}
	}
}

func TestChoice(t *testing.T) {
	for line, want := range map[string]string{
		"crash": "crash",
		"crsh":  `unknown action "crsh": did you mean "crash"?`,
		"sleep": `unknown action "sleep": expected crash or restart`,
		"":      "the line ends too early: expected crash or restart",
	} {
		r := newTestReader(t, line)
		got, err := r.Choice("action", "crash", "restart")
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", line, got, want)
		}
	}
}

func TestAcceptIgnoresQuotedWords(t *testing.T) {
	r := newTestReader(t, "torn 'torn'")
	if !r.Accept("torn") {
		t.Error("the keyword was not accepted")
	}
	if r.Accept("torn") || r.ExpectEnd() == nil || r.Offset() != 5 {
		t.Errorf("the quoted word was consumed: offset %d", r.Offset())
	}
}

func TestOptionSet(t *testing.T) {
	var prefix bool
	var values []string
	set := OptionSet{Stops: []string{"stop"}, Options: []Option{
		{Name: "prefix", Flag: &prefix},
		{Name: "value", Short: "v", Repeated: true, Set: func(text string) error {
			values = append(values, text)
			return nil
		}},
	}}

	r := newTestReader(t, "stop --value=1 '--prefix' -v 2 --prefix stop")
	args, err := set.Parse(&r)
	if err != nil || !prefix || fmt.Sprint(args, values) != "[stop --prefix] [1 2]" || r.Peek() != "stop" {
		t.Errorf("args %q, values %q, prefix %v, next word %q: %v", args, values, prefix, r.Peek(), err)
	}
}

func TestQuoteInvalidUTF8(t *testing.T) {
	if got, want := Quote(strings.Repeat("\x80", 50)), `""…`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
