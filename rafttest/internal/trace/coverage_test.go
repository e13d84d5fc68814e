package trace

import (
	"strings"
	"testing"
)

// A single run often has no restart, whatever the options are.
func TestRunWithoutRestart(t *testing.T) {
	text, _ := (&Coverage{Commits: 1}).Format(Persistence)
	if !strings.Contains(text, "\nNot checked: persistence, because no member was restarted.\n") {
		t.Error(text)
	}
}
