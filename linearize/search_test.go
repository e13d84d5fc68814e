package linearize

import (
	"math"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/linearize/internal/budget"
)

// searchWithSizes searches a history of sequential operations followed by concurrent ones. Each input is the size of
// the state that it leads to, and no two orders lead to the same state. A negative input is impossible.
func searchWithSizes(sequential, concurrent []int) (Result, *search[sizedState, int, bool]) {
	var history []Event[int, bool]
	var seg segment[sizedState]
	for i, size := range slices.Concat(sequential, concurrent) {
		call := int64(2 * min(i, len(sequential)))
		history = append(history, Event[int, bool]{Input: size, Call: call, Return: call + 1, Outcome: Completed})
		seg.ops = append(seg.ops, i)
	}

	steps := uint64(0)
	m := Model[sizedState, int, bool]{
		Step: func(_ sizedState, size int, _ *bool) (sizedState, bool) {
			steps++
			return sizedState{steps, size}, size >= 0
		},
		Equal: func(a, b sizedState) bool { return a == b },
		Hash:  func(s sizedState) uint64 { return s.id },
		Size:  func(s sizedState) int { return s.size },
	}
	s := newModelChecker(m, history, Options{Steps: math.MaxInt32}).newSearch(seg)
	return s.run(math.MaxInt32), s
}

type sizedState struct {
	id   uint64
	size int
}

// A long sequence of small states leaves no extra memory for the burst that follows it.
func TestSearchMemoryAfterLongSequence(t *testing.T) {
	const length, burstStateBytes = 20_000, 64 << 10
	burst := append(slices.Repeat([]int{burstStateBytes}, 10), -1)
	result, s := searchWithSizes(make([]int, length), burst)

	// The last term allows for the burst's part of the longest order, and for the node that exceeds the limit.
	const limit = budget.MaxSearchBytes + length*searchNodeBytes + 16*burstStateBytes
	if result != Undecided || !s.isOutOfMemory() || s.bytes > limit {
		t.Errorf("got %v with %d bytes, want to run out of memory within %d", result, s.bytes, limit)
	}
}

// The only order of a history may exceed the memory limit because of its length, but not because of large states.
func TestSearchMemoryOfOneOrder(t *testing.T) {
	for stateBytes, want := range map[int]Result{3 << 9: Linearizable, 1 << 20: Undecided} {
		sizes := slices.Repeat([]int{stateBytes}, budget.MaxSearchBytes/stateBytes+10)
		if got, _ := searchWithSizes(sizes, nil); got != want {
			t.Errorf("with states of %d bytes: got %v, want %v", stateBytes, got, want)
		}
	}
}
