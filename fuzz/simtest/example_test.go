package simtest_test

import (
	"errors"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/simtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

func ExampleRun() {
	var t *testing.T // the parameter of your test function

	config := func(seed uint64) raftsim.Config {
		c := raftsim.DefaultConfig(3)
		c.Seed = seed
		c.Clients = []raftsim.Client{{Name: "ann", Workload: &workload.CASCounter{Key: "n"}}}
		return c
	}
	hasLeader := func(w *raftsim.World) error {
		if w.Leader() == 0 {
			return errors.New("no leader after the faults")
		}
		return nil
	}
	simtest.Run(t, config, simtest.Seeds(20), simtest.Check(hasLeader))
}
