package simtest

import (
	"errors"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Shrink returns the smallest run it finds for which fails still returns an error: with fewer
// faults, clients, members and requests. It begins with a run of the given length, which ends
// earlier if the cluster settles. The result is a configuration with its length; its String lists
// it line by line, and Annotated adds what happens after each action.
func Shrink(config raftsim.Config, length unit.Time, fails func(*raftsim.World) error) (*fuzz.Case, error) {
	c := fuzz.Case{Config: config, Length: length, Check: func(w *raftsim.World) (property, detail string) {
		if err := fails(w); err != nil {
			return funcName(fails), err.Error()
		}
		return "", ""
	}}
	o, err := fuzz.Run(&c, nil)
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

func shrinkCase(c *fuzz.Case, o fuzz.Outcome) *shrink.Shrinker {
	x, userCheck := *c, c.Check
	x.Check = func(w *raftsim.World) (string, string) {
		defer func() { _ = recover() }() // a check may panic on a run that lacks a client or member
		return userCheck(w)
	}
	s := shrink.New(&x, o)
	s.Stop = func() bool { return s.Events >= maxShrinkEvents }
	s.Run()
	return s
}
