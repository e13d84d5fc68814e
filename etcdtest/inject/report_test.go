package inject

import (
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/seedtest"
)

func TestChoiceOfHazard(t *testing.T) {
	hazards := []steps.Hazard{{Kind: "overwrite", Site: "a.go:1"}, {Kind: "repeated-write", Site: "a.go:2"}}
	result := func(v seedtest.Verdict, list ...steps.Hazard) *Result {
		return &Result{Verdict: v, Hazards: slices.Clone(list), HasAllHazards: true}
	}
	described := func(requests int) *Result {
		recorder := steps.NewRecorder(func() time.Duration { return 0 })
		for range requests {
			recorder.Begin(steps.Origin{Client: "c1"}, "Status").End(nil, nil)
		}
		r := result(seedtest.Passed)
		r.Describe(recorder)
		return r
	}

	for name, c := range map[string]struct {
		control *Result
		want    string
	}{
		"no control":         {nil, "repeated-write"},
		"unfinished control": {result(seedtest.Undecided), "repeated-write"},
		"clean control":      {described(10), "overwrite"},
		"too long a control": {described(20_000), "repeated-write"},
		"routine overwrite":  {result(seedtest.Passed, hazards[0]), "repeated-write"},
		"other call site":    {result(seedtest.Passed, steps.Hazard{Kind: "overwrite", Site: "b.go:1"}), "overwrite"},
		"failing control":    {result(seedtest.Failed, hazards...), "overwrite"},
	} {
		failure := result(seedtest.Failed, hazards...)
		failure.Faults = []seedtest.Fault{{ID: "1"}}
		failure.OmitHazardsOf(c.control)
		if h := failure.Hazard(); h == nil || h.Kind != c.want {
			t.Errorf("%s: got %v, want %s", name, h, c.want)
		}
	}
	if h := result(seedtest.Bug, hazards...).Hazard(); h != nil {
		t.Errorf("a bug in Castaway is explained by %v", h)
	}
}
