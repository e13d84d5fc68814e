package campaign_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/fuzz/generate"
)

func Example() {
	profile, _ := generate.FindProfile("everything")
	c := campaign.Campaign{Profile: &profile, Bug: "quorum-miscounted", Shard: campaign.Shard{I: 0, N: 1}}
	for range 100 {
		finding, err := c.Step()
		if err != nil {
			panic(err)
		}
		if finding != nil {
			fmt.Println("passes without the bug:", fuzz.PassesWithoutBug(&finding.Case))
			break
		}
	}
	// Output: passes without the bug: true
}
