package action_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Actions are data: they can be printed, validated and retargeted without running a simulation.
func Example() {
	partition := action.Partition{A: []action.Target{action.Leader}, B: []action.Target{4}}
	fmt.Println(partition)

	config := raftsim.DefaultConfig(3)
	fmt.Println(action.Validate(config.Scope(), partition))

	fmt.Println(action.Retarget(partition, func(t action.Target) action.Target { return min(t, 3) }))
	// Output:
	// partition leader | S4
	// member S4 does not exist: the members are S1 to S3
	// partition leader | S3
}
