package unit_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

func Example() {
	fmt.Println(unit.Range{Min: 1500 * unit.Microsecond, Max: unit.Second})
	fmt.Println(unit.Percent/2, unit.FormatSize(64<<10))
	// Output:
	// 1.5ms..1s
	// 0.5% 64KiB
}
