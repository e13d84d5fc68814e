package audit_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz/audit"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

func ExampleCheck() {
	s, _ := scenario.Parse("castaway 1\nat 1s client you put k 1\nrun 2s\n")
	result, _ := scenario.Run(s, scenario.Options{})
	fmt.Println("violated:", audit.Check(result.World) != nil)
	// Output: violated: false
}
