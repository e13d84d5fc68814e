package golden

import (
	"path/filepath"
	"testing"
)

// failureCounter counts the failures of a test instead of reporting them.
type failureCounter struct {
	testing.TB
	failures int
}

func (c *failureCounter) Errorf(string, ...any) { c.failures++ }

func TestCheck(t *testing.T) {
	file := filepath.Join(t.TempDir(), "golden")
	for _, step := range []struct {
		got      string
		update   bool
		failures int
	}{
		{got: "", failures: 1}, // a missing file is not an empty one
		{got: "a\n", update: true},
		{got: "a", failures: 1},
		{got: "a\n"},
	} {
		*update = step.update
		c := &failureCounter{TB: t}
		Check(c, file, step.got)
		if c.failures != step.failures {
			t.Errorf("%+v: got %d failures", step, c.failures)
		}
	}
}
