package experiment

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Period says when measuring begins. All variants of an experiment share one, or a variant that begins earlier would
// seem to differ by whatever happens in between, such as the first election.
type Period struct {
	// Start is the first mark of any variant, or else 0.
	Start unit.Time
	// OutageStart applies to [Outage]. Without a mark, it is the first action of any variant. A timeout at the very
	// start isn't one, because it only picks the first leader.
	OutageStart unit.Time
}

// PeriodOf returns the period for s and all of its variants.
func PeriodOf(s *scenario.Scenario) Period {
	variants, _ := s.Variants() // invalid ones can't be run
	var marks, actions []unit.Time
	for _, v := range variants {
		for _, mark := range v.Scenario.Marks() {
			marks = append(marks, mark.At)
		}
		for _, x := range v.Scenario.Config().Schedule {
			if _, isTimeout := x.Action.(action.Timeout); !isTimeout || x.At > 0 {
				actions = append(actions, x.At)
			}
		}
	}

	switch {
	case len(marks) > 0:
		return Period{slices.Min(marks), slices.Min(marks)}
	case len(actions) > 0:
		return Period{OutageStart: slices.Min(actions)}
	}
	return Period{}
}
