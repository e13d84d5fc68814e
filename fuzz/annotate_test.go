package fuzz

import (
	"strings"
	"testing"
)

// The annotations describe the effects of each action.
func TestAnnotated(t *testing.T) {
	c, err := Parse(`castaway 1
at 1s client you put x 1
at 1.005s drop S1>S2 AppendEntries 1.18
at 1.1s drop S1>S2 AppendEntries 1.18
at 2s crash leader
at 2s crash S1
at 3s client you@S1 put y 2
at 4s restart
run 5s
`)
	if err != nil {
		t.Fatal(err)
	}

	annotated := c.Annotated()
	t.Log(annotated)
	for _, want := range []string{
		"castaway 1\n# S1 leads term 1\nat 1s ",
		"put x 1 # S1 responds: OK\n",
		"at 1.005s drop S1>S2 AppendEntries 1.18 # entry 2, commit 1\n",
		"at 1.1s drop S1>S2 AppendEntries 1.18 # skipped: no such message is in flight\n",
		"at 2s crash leader # the leader is S1\n",
		"at 2s crash S1 # skipped: it is down; S",
		"put y 2 # refused by S1",
		"at 4s restart\nrun 5s\n",
	} {
		if !strings.Contains(annotated, want) {
			t.Errorf("%q is missing", want)
		}
	}

	again, err := Parse(annotated)
	if err != nil || again.String() != c.String() {
		t.Errorf("the annotated text is another scenario: %v\n%s", err, annotated)
	}
}

// A long comment is reduced to its beginning and its end.
func TestComment(t *testing.T) {
	if got := formatComment([]string{"a", "b", "c", "d", "e", "f"}); got != "a; b; …; e; f" {
		t.Error(got)
	}
	if got := formatComment(nil); got != "" {
		t.Error(got)
	}
}
