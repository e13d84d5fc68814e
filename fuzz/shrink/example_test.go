package shrink_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/shrink"
)

func Example() {
	c, err := fuzz.Parse(`castaway 1
		members 4
		bug quorum-miscounted
		client A cas-counter n
		at 1s crash S2
		run 5s`)
	if err != nil {
		panic(err)
	}
	outcome, err := fuzz.Run(&c, nil)
	if err != nil {
		panic(err)
	}
	s := shrink.New(&c, outcome)
	s.Run()
	fmt.Println(s.Outcome.Property, "with", len(s.Best.Config.Schedule), "faults")
	// Output: CommittedIsDurable with 0 faults
}
