package shrink

import (
	"errors"
	"os"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
)

// Explain finds the time of the violation even if the property is checked only at the end of a run, as for the
// last two bugs.
func TestExplain(t *testing.T) {
	for _, bug := range []string{"vote-not-persisted", "commit-old-term", "readindex-id-reuse", "watch-gap-on-compact"} {
		t.Run(bug, func(t *testing.T) {
			c := readBugScenario(t, bug)
			cause, err := Explain(&c)
			if err != nil || cause.DecisionEvent == 0 || cause.DecisionTime > cause.At {
				t.Fatalf("%+v, %v", cause, err)
			}
			c.Length = cause.At
			if o, err := fuzz.Run(&c, nil); err != nil || o.Property != cause.Property {
				t.Errorf("until %v: %+v, %v", c.Length, o, err)
			}
			c.Length--
			if o, err := fuzz.Run(&c, nil); err != nil || o.Property != "" {
				t.Errorf("until %v: %+v, %v", c.Length, o, err)
			}
		})
	}
}

func TestExplainErrors(t *testing.T) {
	c := readBugScenario(t, "partial-partition")
	if cause, err := Explain(&c); !errors.Is(err, ErrNoRule) || cause.Property != fuzz.Stability {
		t.Errorf("a bug without a rule: %+v, %v", cause, err)
	}
	c.Bug = ""
	if cause, err := Explain(&c); err == nil {
		t.Errorf("a run that passes: %+v", cause)
	}
}

func readBugScenario(t *testing.T, bug string) fuzz.Case {
	t.Helper()
	text, err := os.ReadFile("../../../examples/bugs/" + bug + ".scenario")
	if err != nil {
		t.Fatal(err)
	}
	c, err := fuzz.Parse(string(text))
	if err != nil {
		t.Fatal(err)
	}
	return c
}
