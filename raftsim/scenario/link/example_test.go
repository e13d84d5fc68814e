package link_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/scenario/link"
)

func Example() {
	s, err := scenario.Parse("castaway 1\nat 1s crash leader\nrun 2s\n")
	if err != nil {
		panic(err)
	}
	shared, err := link.Make(s, "v1.0.0")
	if err != nil {
		panic(err)
	}

	received, err := link.Parse("https://example.org/" + shared.String())
	if err != nil {
		panic(err)
	}
	replay := link.NewReplay(received)
	_, err = scenario.Run(received.Scenario, scenario.Options{AfterStep: replay.Observe})
	if err != nil {
		panic(err)
	}
	fmt.Println(replay.Describe("v1.0.0"))
	// Output: this is exactly the run that was shared
}
