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

// isLeftToAim reports whether the aimed runs have tested a kind, or might have if flags hadn't limited them.
func (r *runner) isLeftToAim(kind faults.Kind) bool {
	canBeAimed := aim.Filters{{Kind: kind}}.CanBeAimed()
	hasLimitFlag := gotest.IsSet("castaway.aimed")
	switch a := r.aimed; {
	case a == nil: // flags have skipped them, unless the test has none
		return canBeAimed && (r.settings.AimedRuns > 0 || hasLimitFlag)
	case a.Search == nil:
		return false
	case !a.IsComplete() && (testing.Short() || hasLimitFlag):
		return canBeAimed
	default:
		return a.CoversKind(kind)
	}
}

// missingKind returns a requested kind that no run has had, or "". Unlike the suite's conclusion, this doesn't depend
// on how the seeds have ended, so an accepted failure can't hide it.
func (r *runner) missingKind() faults.Kind {
	s := &r.settings
	if _, isSingleSeed := gotest.SingleSeed(); isSingleSeed || s.Only != nil { // the faults may be a selection
		return ""
	}

	hasOccurred := map[string]bool{}
	for _, x := range r.randomRuns() {
		for _, f := range x.Faults {
			hasOccurred[f.Kind] = true
		}
	}

	for _, kind := range s.Kinds.With {
		if s.Kinds.Has(kind) && !hasOccurred[string(kind)] && !r.isLeftToAim(kind) {
			return kind
		}
	}
	return ""
}
