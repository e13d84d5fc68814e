package raftsim_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// A new cluster has all properties and settles, no matter when it is founded. Clients notice it only if committed entries
// are lost, the revision has jumped, or the former cluster has a leader too. Then the follower has a doubt.
func TestNewClusters(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := simtestutil.NewWorld(t, simtestutil.RecoveryConfig(simtestutil.RapidRand(t)))
		atRest := false
		for next, ok := w.NextStepTime(); ok && next <= simtestutil.FaultPeriod+simtestutil.SettleTimeout && !atRest; next, ok = w.NextStepTime() {
			w.Step()
			atRest = slices.ContainsFunc(w.Events(), func(e trace.Event) bool { return e.Kind == trace.Settled || e.Kind == trace.QuorumLost })
		}
		if w.Violation() != nil || !atRest {
			t.Fatalf("at rest: %v; %v", atRest, w.Violation())
		}
		f := check.NewIncremental()
		f.Advance(w, w.Record().LogicalTime())
		doubt, _ := f.SuspectedViolation()
		if v := check.Run(w); v.Result == linearize.Violation && (w.Excuse() == "" || doubt == 0) {
			t.Fatalf("%v; excuse %q, first doubt at %d", v, w.Excuse(), doubt)
		}
	})
}
