package simtest

import (
	"errors"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Shrink reduces a failing run to a smaller one that is easier to debug. [Run] does this automatically, so use Shrink
// only if you run the simulator yourself.
//
// Shrink simulates config for up to maxDuration. It then removes faults, clients, members and requests, as long as
// checkFn still returns an error. Print the result with [fuzz.Case.String] or [fuzz.Case.Annotated]. Shrink returns an
// error if config is invalid, or if the original run does not fail.
func Shrink(config raftsim.Config, maxDuration unit.Time, checkFn func(*raftsim.World) error) (*fuzz.Case, error) {
	c := fuzz.Case{Config: config, Length: maxDuration}
	c.Check = func(w *raftsim.World) (facts check.Facts) {
		addUserChecks(w, &facts, []func(*raftsim.World) error{checkFn})
		return facts
	}
	o, err := fuzz.Run(&c)
	if err != nil {
		return nil, err
	}
	if o.Property == "" {
		return nil, errors.New("simtest: this run does not fail, so there is nothing to shrink")
	}
	return &shrinkCase(&c, o).Best, nil
}

// maxShrinkEvents limits the events that are simulated to shrink one run, to a few seconds of CPU time.
const maxShrinkEvents = 4_000_000

// shrinkCase minimizes c, which failed with outcome o, and returns the finished Shrinker, whose Best field is the
// result.
func shrinkCase(c *fuzz.Case, o fuzz.Outcome) *shrink.Shrinker {
	x := *c
	userCheck := c.Check
	x.Check = func(w *raftsim.World) check.Facts {
		defer func() { _ = recover() }() // a check may panic on a run that lacks a client or member
		return userCheck(w)
	}

	// The shrinker can do more with a case that is a plain scenario.
	plain := *c
	plain.Check, plain.CrossCheck = nil, o.IsCastawayBug()
	if _, err := plain.Text(); err == nil {
		if same, _ := fuzz.Run(&plain); same.Property == o.Property {
			x, o = plain, same
		}
	}

	s := shrink.New(&x, o)
	s.RequireBug = x.Bug != "" && fuzz.PassesWithoutBug(&x)
	s.Stop = func() bool { return s.Events >= maxShrinkEvents }
	s.Run()
	return s
}
