// Package budget limits the work of a checker. It counts steps and bytes instead of measuring time and memory, so
// that a history gets the same verdict on every machine.
package budget

import "runtime"

const (
	// YieldInterval is the number of steps between two calls of Poll. Other goroutines get to run at the same
	// interval, because WebAssembly never preempts.
	YieldInterval = 256
	// MaxSearchBytes limits the estimated memory of one depth-first search, not counting its longest order.
	MaxSearchBytes = 256 << 20
)

// Budget limits a check to Limit steps, each roughly one operation applied to the model. Steps is the number used.
type Budget struct {
	Steps, Limit int64
	// Poll, if not nil, can cancel the check by returning false.
	Poll func(steps int64) bool
	// Exhausted is set once the step limit has been reached or the check has been canceled.
	Exhausted bool
}

// Spend uses one step of the budget. It returns false if the limit is reached or Poll cancels the check.
func (b *Budget) Spend() bool {
	if b.Exhausted || b.Steps >= b.Limit {
		b.Exhausted = true
		return false
	}

	b.Steps++
	if b.Steps%YieldInterval == 0 {
		runtime.Gosched()
		if b.Poll != nil && !b.Poll(b.Steps) {
			b.Exhausted = true
			return false
		}
	}
	return true
}

// SpendOn is like Spend for a step that copies a state of the given size. Each full kilobyte costs another step.
func (b *Budget) SpendOn(stateBytes int) bool {
	for range stateBytes >> 10 {
		b.Spend()
	}
	return b.Spend()
}
