package simtest

import (
	"fmt"
	"math"
	"reflect"
	"runtime"
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// undecided is reported as the violated property if the linearizability checker ran out of budget.
const undecided = "undecided"

// checkRun checks the finished run w: first Raft's invariants, then the client history, then the user's checks. It
// returns the first violated property, or "". A run with a fault outside the fault model is not checked.
func checkRun(w *raftsim.World, checks []func(*raftsim.World) error) (property, detail string) {
	if w.Excuse() != "" {
		return "", ""
	}

	v := check.Run(w)
	switch guarantee := linearize.FirstViolated(v.Guarantees); {
	case v.Violation != nil:
		return v.Violation.Property, v.Violation.Detail
	case v.Result == linearize.Undecided:
		return undecided, v.Reason()
	case v.Result == linearize.Violation && v.Store.Result != linearize.Violation && guarantee != nil:
		return string(guarantee.Name), guarantee.Reason
	case v.Result == linearize.Violation:
		return fuzz.Linearizability, v.Reason()
	}

	for _, check := range checks {
		if err := check(w); err != nil {
			return funcName(check), err.Error()
		}
	}
	return "", ""
}

// funcName returns the name of a function without its package.
func funcName(check func(*raftsim.World) error) string {
	name := runtime.FuncForPC(reflect.ValueOf(check).Pointer()).Name()
	name = name[strings.LastIndex(name, "/")+1:]
	_, name, _ = strings.Cut(name, ".")
	return name
}

// nondeterministic is reported as the violated property if two runs with the same seed differ.
const nondeterministic = "your workload or state machine is not deterministic"

// hashAfter simulates config for the given number of events and returns the hash of the trace, or 0 if config is
// invalid.
func hashAfter(config raftsim.Config, events int64) uint64 {
	w, err := raftsim.New(config)
	if err != nil {
		return 0
	}
	for w.Steps() < events && w.HasStepBy(math.MaxInt64) {
		w.Step()
	}
	return w.Hash()
}

// describeDivergence describes the first event in which two runs of a seed differ. It may need several attempts,
// because two runs can happen to agree.
func (r *runner) describeDivergence(seed uint64) string {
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
			return fmt.Sprintf("two runs are identical for %d events, and then differ:\n    first:  %v\n    second: %v",
				d.EqualEvents, formatSide(d.Left), formatSide(d.Right))
		}
	}
	return fmt.Sprintf("two runs differed, but %d more pairs did not", attempts)
}

// formatSide describes the event at which one of two compared runs diverged. For an applied command, it includes the
// request and response.
func formatSide(s timeline.Side) string {
	text := s.String()
	if s.Event.Kind == trace.EntryApplied && s.Event.Response != nil {
		text += fmt.Sprintf(", %v → %v", s.Event.Request, s.Event.Response)
	}
	return text
}
