package cow

import (
	"testing"

	"pgregory.net/rapid"
)

func TestListBehavesLikeASlice(t *testing.T) {
	behavesLikeASlice(t, func(t *rapid.T, l *List[int], model []int, _ *int) []int {
		k := rapid.IntRange(0, l.Len()).Draw(t, "truncate")
		l.Truncate(k)
		return model[:k]
	})
}

// The cost of a clone is independent of the length of the list.
func BenchmarkListCloneAppend(b *testing.B) {
	var l List[int]
	for i := range 1 << 20 {
		l.Append(i)
	}
	b.ReportAllocs()
	for b.Loop() {
		c := l.Clone()
		c.Append(1)
		c.Set(100, 2)
	}
}
