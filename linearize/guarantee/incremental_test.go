package guarantee

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
)

// A read of the old value is valid only if it was called before the write returned.
func TestIncrementalSuspectsStaleRead(t *testing.T) {
	put := kvtest.Completed(1, 1, 3, kvtest.Put("x", "1"), kvtest.PutOK(2))
	concurrent := kvtest.Completed(2, 2, 5, kvtest.Get("x"), kvtest.NotFound(1))
	stale := kvtest.Completed(3, 4, 6, kvtest.Get("x"), kvtest.NotFound(1))

	inc := NewIncremental()
	inc.Call(0, put.Call)
	inc.Apply(&linearize.AppliedEntry{Index: 1, Revision: 2, Op: 0, Request: put.Request, Changed: true})
	inc.Call(1, concurrent.Call)
	inc.Return(0, &put, Process{})
	inc.Call(2, stale.Call)
	inc.Return(1, &concurrent, Process{})
	if got := inc.SuspectedViolation(); got != "" {
		t.Fatalf("after the concurrent read: %s", got)
	}
	inc.Return(2, &stale, Process{})
	if got := inc.SuspectedViolation(); !strings.HasPrefix(got, "operation 2 ") {
		t.Errorf("after the stale read: %q, want operation 2", got)
	}
}
