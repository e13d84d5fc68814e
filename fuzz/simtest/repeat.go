package simtest

import (
	"fmt"
	"math"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// nondeterministic is the property of runs that differ the second time.
const nondeterministic = "your workload or state machine is not deterministic"

// hashAfter returns the hash of a run after a number of events.
func hashAfter(config raftsim.Config, events int64) uint64 {
	w, err := raftsim.New(config)
	if err != nil {
		return 0
	}
	for _, more := w.NextStepTime(); more && w.Steps() < events; _, more = w.NextStepTime() {
		w.Step()
	}
	return w.Hash()
}

// difference says where two runs of a seed part. Two runs may agree by chance, so that it may take
// more than one attempt.
func (r *runner) difference(seed uint64) string {
	const attempts = 100
	for range attempts {
		c, again := r.newCase(seed), r.newCase(seed)
		left, err := raftsim.New(c.Config)
		if err != nil {
			return err.Error()
		}
		right, err := raftsim.New(again.Config)
		if err != nil {
			return err.Error()
		}
		d, differ, err := timeline.FirstDifference(left, right, nil, c.Length, math.MaxInt64)
		if err == nil && differ {
			return fmt.Sprintf("two runs are alike for %d events, and then differ:\n    first:  %v\n    second: %v", d.EqualEvents, words(d.Left), words(d.Right))
		}
	}
	return fmt.Sprintf("two runs differed, but %d more pairs did not", attempts)
}

// words says what happens on one side, with the answer of a command that a member applies.
func words(s timeline.Side) string {
	text := s.String()
	if s.Event.Kind == trace.EntryApplied && s.Event.Response != nil {
		text += fmt.Sprintf(", %v → %v", s.Event.Request, s.Event.Response)
	}
	return text
}
