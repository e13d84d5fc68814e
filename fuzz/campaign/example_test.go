package campaign_test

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
		fmt.Println("short:", shrinker.Lines() <= 15) // shrinker.Best.String() is the scenario
		return
	}
	// Output:
	// Linearizability
	// short: true
}
