package generate_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
)

func Example() {
	profile, _ := generate.FindProfile("disks")
	c := generate.Case(&profile, generate.NewSource(1))
	outcome, err := fuzz.Run(&c, nil)
	if err != nil {
		panic(err)
	}
	fmt.Printf("violated: %q, recovered: %v\n", outcome.Property, outcome.Settled)
	// Output: violated: "", recovered: true
}
