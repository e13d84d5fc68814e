package simtest_test

import (
	"github.com/castaway-kv/castaway/fuzz/simtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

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
