package minimize

import (
	"slices"
	"testing"
)

// A core is minimal only if the removal of each of its elements was decided.
func TestCore(t *testing.T) {
	for _, decides := range []bool{true, false} {
		core, minimal := Core([]int{1, 2, 3, 4, 5, 6, 7}, func(list []int) (ok, decided bool) {
			ok = slices.Contains(list, 2) && slices.Contains(list, 6)
			return ok, ok || decides
		})
		if !slices.Equal(core, []int{2, 6}) || minimal != decides {
			t.Errorf("got %v, minimal: %t; want [2 6], %t", core, minimal, decides)
		}
	}
}
