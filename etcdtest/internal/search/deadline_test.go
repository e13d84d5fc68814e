package search

import (
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/wire"
	"github.com/castaway-kv/castaway/internal/seedtest"
)

// Without time for a rerun, shrinking returns the failure as it is, and does not call it flaky.
func TestNoTimeToShrink(t *testing.T) {
	r := &runner{t: t, cutOff: time.Now()}
	for _, e := range []wire.Ending{wire.Completed, wire.Crashed, wire.Hung} {
		x := newResult(wire.Task{})
		x.stop.Ending = e
		x.Verdict = seedtest.Failed
		x.Faults = []seedtest.Fault{{ID: "1"}, {ID: "2"}}
		shrunk, _ := r.shrink(x, time.Hour)
		if shrunk.Smallest != x || shrunk.IsFlaky() || !strings.Contains(shrunk.String(), "stopped early") {
			t.Errorf("%s: %v", e, shrunk)
		}
	}
}
