package fuzz_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz"
)

// A finding of castaway fuzz is a scenario, which a test can run again.
func Example() {
	c, err := fuzz.Parse(`castaway 1
seed 12
rules paper
network latency 15ms
bug rollback-on-follow
at 1s bridge S1
at 1.17s client you@leader put x 1
run 1.24s`)
	if err != nil {
		panic(err)
	}

	outcome, err := fuzz.Run(&c)
	if err != nil {
		panic(err)
	}
	fmt.Println("violated:", outcome.Property)
	fmt.Println("passes without the bug:", fuzz.PassesWithoutBug(&c))
	// Output:
	// violated: CommittedIsDurable
	// passes without the bug: true
}
