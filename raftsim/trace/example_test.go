package trace_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// This follows the events of a simulation until the first election is won.
func Example() {
	w, err := raftsim.New(raftsim.DefaultConfig(3))
	if err != nil {
		panic(err)
	}

	for w.Leader() == 0 {
		w.Step()
		for _, event := range w.Events() {
			if event.Kind == trace.RoleChanged {
				fmt.Println(event.Describe())
			}
		}
	}
	// Output:
	// S2 has no leader and requests pre-votes in term 0
	// S2 is a candidate in term 1
	// S3 enters term 1
	// S1 enters term 1
	// S2 leads term 1
}
