package unit_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Quantities are multiples of a unit, and print as they are written in a scenario.
func Example() {
	latency := unit.Range{Min: 1500 * unit.Microsecond, Max: 20 * unit.Millisecond}
	loss := unit.Percent / 2
	fmt.Println(latency, loss, unit.FormatSize(64<<10))
	// Output: 1.5ms..20ms 0.5% 64KiB
}
