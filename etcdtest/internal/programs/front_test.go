package programs_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
)

var testDuration = regexp.MustCompile(` \(\d+\.\d+s\)`)

// TestGuideOnFrontPage runs the test that the site's front page shows. The page shows the output up to the end of the
// hazard, and points at the lines that it names.
func TestGuideOnFrontPage(t *testing.T) {
	output := runGoTest(t, "-run TestRetry", nil)
	shown, _, found := strings.Cut(output, "    The faults")
	if !found {
		t.Fatalf("the output lists no faults:\n%s", output)
	}
	golden.Check(t, "testdata/front/output.txt", testDuration.ReplaceAllString(shown, ""))
}
