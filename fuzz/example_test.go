package fuzz_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/fuzz/shrink"
)

// A campaign finds an injected bug, and the shrinker reduces the run to a short scenario.
func Example() {
	profile, _ := generate.FindProfile("elections")
	search := campaign.Campaign{Profile: &profile, Bug: "local-leader-read"}
	for {
		finding, err := search.Step()
		if err != nil {
			panic(err)
		}
		if finding == nil {
			continue
		}
		shrinker := shrink.New(&finding.Case, finding.Outcome)
		shrinker.Run()
		fmt.Println(shrinker.Outcome.Property)
		fmt.Println(&shrinker.Best)
		return
	}
	// Output:
	// Linearizability
	// castaway 1
	// seed 9
	// bug local-leader-read
	// client h1 h3 manual timeout 200ms
	// at 1s transfer S2
	// at 1.01s isolate leader
	// at 1.05s client h3@leader put k0 "by hand 1"
	// at 1.1s client h1@S3 get k0
	// run 1.12s
}
