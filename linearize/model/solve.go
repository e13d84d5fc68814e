package model

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
)

// effect is the time at which the operation with index op takes effect.
type effect struct {
	op   int
	time int64
}

// linearization returns the solution that orders effects by time, and simultaneous ones as they are listed.
func linearization(effects []effect) linearize.Solution {
	slices.SortStableFunc(effects, func(a, b effect) int { return cmp.Compare(a.time, b.time) })
	s := linearize.Solution{Result: linearize.Linearizable}
	for _, e := range effects {
		s.Order = append(s.Order, e.op)
	}
	return s
}

// noOp stands for the index of an operation where there is none.
const noOp = -1

// violation returns the solution that blames the operations in conflict, which may include noOp.
func violation(conflict []int, format string, args ...any) *linearize.Solution {
	return &linearize.Solution{
		Result:   linearize.Violation,
		Conflict: slices.DeleteFunc(conflict, func(i int) bool { return i == noOp }),
		Reason:   fmt.Sprintf(format, args...),
	}
}
