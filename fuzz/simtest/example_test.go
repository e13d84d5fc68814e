package simtest_test

import (
	"github.com/castaway-kv/castaway/fuzz/simtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// Three clients increment a counter with compare-and-swap through a partition and a crash.
func ExampleScenario() {
	t := exampleT // in your code, t is the parameter of the test function

	simtest.Scenario(t, `
		members 5
		client A B C cas-counter n
		at 1s partition S1 S2
		at 2s heal
		at 3s crash leader
		run 5s
		expect increments n`, simtest.Seeds(2)) // the default is 100
}

// The leader crashes during a write, which must be there afterward if it was acknowledged.
func ExampleNew() {
	t := exampleT // in your code, t is the parameter of the test function

	c := simtest.New(t, 3)
	var err error
	c.Go(func() { err = c.Put("color", "red") })
	c.Crash(c.Leader())
	c.Recover()

	if color, _, _ := c.Get("color"); err == nil && color != "red" {
		t.Errorf("the color is %q", color)
	}
}

// Two clients increment a counter with compare-and-swap under random faults. Run checks that their history is
// linearizable.
func ExampleRun() {
	t := exampleT // in your code, t is the parameter of the test function

	simtest.Run(t, func(seed uint64) raftsim.Config {
		config := raftsim.DefaultConfig(3)
		config.Seed = seed
		config.Clients = []raftsim.Client{
			{Name: "ann", Timeout: unit.Second, Workload: &workload.CASCounter{Key: "n"}},
			{Name: "bob", Timeout: unit.Second, Workload: &workload.CASCounter{Key: "n"}},
		}
		return config
	}, simtest.Seeds(2)) // the default is 100
}
