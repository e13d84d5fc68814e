package simtest

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/fuzz"
)

func TestFailureShowsEvidence(t *testing.T) {
	text, _ := examples.Bug("quorum-miscounted")
	c, err := fuzz.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	c.Config = c.WithBugApplied().Config
	o, err := fuzz.Run(&c)
	if err != nil {
		t.Fatal(err)
	}

	f := explainFailure(&c, o)
	if !strings.Contains(f.String(), "first committed") || !strings.Contains(string(f.html), "first committed") {
		t.Errorf("the output or the report lacks the evidence:\n%v", f)
	}
}
