package search

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/aim"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// Each kind of fault in the option With must occur in some run, aimed or random.

// addSeed records the result of a seed, which no longer misses the kinds that are left to the aimed runs.
func (r *runner) addSeed(x *Run) {
	x.Missed = slices.DeleteFunc(x.Missed, func(m seedtest.MissedFault) bool {
		return r.isLeftToAim(faults.Kind(m.Fault))
	})
	r.suite.Add(x)
}

// isLeftToAim reports whether the aimed runs have tested a kind, or might have if flags hadn't cut them short.
func (r *runner) isLeftToAim(kind faults.Kind) bool {
	areSkipped := r.aimed == nil && r.settings.AimedRuns > 0
	if areSkipped || testing.Short() || gotest.IsSet("castaway.aimed") {
		return aim.Filters{{Kind: kind}}.CanBeAimed()
	}
	return r.aimed != nil && r.aimed.Search != nil && r.aimed.CoversKind(kind)
}

// missingKind returns a requested kind that some seed misses and none has had, or "". Unlike the suite's conclusion, it
// also considers the seeds whose failures are accepted.
func (r *runner) missingKind() faults.Kind {
	isMissed, hasOccurred := map[string]bool{}, map[string]bool{}
	for _, x := range r.randomRuns() {
		for _, m := range x.Missed {
			isMissed[m.Fault] = true
		}
		for _, f := range x.Faults {
			hasOccurred[f.Kind] = true
		}
	}

	for _, kind := range r.settings.Kinds.With {
		if isMissed[string(kind)] && !hasOccurred[string(kind)] {
			return kind
		}
	}
	return ""
}
