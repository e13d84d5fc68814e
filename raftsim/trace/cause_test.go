package trace_test

import (
	"testing"

	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Whatever the reason for an event, the output has a name for it.
func TestCausesHaveNames(t *testing.T) {
	for _, c := range trace.Causes()[1:] {
		if c.Name() == "" {
			t.Errorf("no name for the cause %q", c.Describe("S1"))
		}
	}
}
