package examples_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// The scenario of a known bug shows which property the bug violates.
func Example() {
	text, _ := examples.Bug("commit-old-term")
	s, err := scenario.Parse(text)
	if err != nil {
		panic(err)
	}
	result, err := scenario.Run(s, scenario.Options{})
	if err != nil {
		panic(err)
	}
	fmt.Println(result.ViolatedProperty())
	// Output: LeaderCompleteness
}
