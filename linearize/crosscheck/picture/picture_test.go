package picture

import (
	"math"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
)

// Rows are numbered consecutively across partitions, and an operation that never returns gets its own.
func TestAssignRows(t *testing.T) {
	partitions := [][]porcupine.Operation{
		{{ClientId: 9, Return: 1}, {ClientId: 4, Return: math.MaxInt64}},
		{{ClientId: 4, Return: 2}, {ClientId: 9, Return: 3}},
	}
	assignRows(partitions)
	var got []int
	for _, op := range slices.Concat(partitions...) {
		got = append(got, op.ClientId)
	}
	if want := []int{1, 2, 0, 1}; !slices.Equal(got, want) {
		t.Errorf("got rows %v, want %v", got, want)
	}
}
