package trace

import "testing"

// Whatever the reason for an event, the output has a name for it.
func TestCausesHaveNames(t *testing.T) {
	for _, c := range Causes()[1:] {
		if int(c) >= len(causeNames) || c.Name() == "" {
			t.Errorf("no name for the cause %q", c.Describe("S1"))
		}
	}
}
