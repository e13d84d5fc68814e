package shrink

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// A run with too many steps in a second is a finding whose scenario stops at the same step, and it shrinks. The limit
// applies to each second, not to the whole run.
func TestTooManySteps(t *testing.T) {
	c, err := fuzz.Parse(`castaway 1
client A register k
at 1s isolate S1
at 2s heal
at 9s flap 1ms S1 | S2
run 20s
`)
	if err != nil {
		t.Fatal(err)
	}

	const limit = 900
	quiet := c.Clone()
	quiet.Length = 8000 * ms
	o, err := fuzz.RunWith(&quiet, fuzz.Options{MaxSteps: limit})
	if err != nil || o.Property != "" || o.Events <= limit || quiet.Config.MaxSteps != 0 {
		t.Fatalf("before the link flaps: %+v, %v in\n%s", o, err, &quiet)
	}
	if o, err = fuzz.RunWith(&c, fuzz.Options{MaxSteps: limit}); err != nil || o.Property != fuzz.Progress {
		t.Fatalf("%+v, %v", o, err)
	}

	s := New(&c, o)
	s.Run()
	text := s.Best.Annotated()
	parsed, err := scenario.Parse(text)
	if err != nil || strings.Contains(text, "heal") {
		t.Fatalf("%v in\n%s", err, text)
	}

	r, err := scenario.Run(parsed, scenario.Options{})
	if err != nil || r.World.Violation() == nil || r.World.Hash() != s.Outcome.Hash {
		t.Errorf("the scenario does not repeat %+v (%v):\n%s", s.Outcome, err, text)
	}
}
