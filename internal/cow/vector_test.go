package cow

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestVectorBehavesLikeASlice(t *testing.T) {
	behavesLikeASlice(t,
		func(t *rapid.T, v *Vector[int], model []int, _ *int) []int {
			k := rapid.IntRange(0, v.Len()).Draw(t, "truncate")
			v.Truncate(k)
			return model[:k]
		},
		func(t *rapid.T, v *Vector[int], model []int, _ *int) []int {
			k := rapid.IntRange(0, v.Len()).Draw(t, "discard")
			v.Discard(k)
			return model[k:]
		},
		func(t *rapid.T, v *Vector[int], model []int, next *int) []int {
			list := make([]int, rapid.IntRange(0, 300).Draw(t, "extends"))
			for k := range list {
				list[k] = *next
				*next++
			}
			v.Extend(list)
			return append(model, list...)
		},
		func(t *rapid.T, v *Vector[int], model []int, _ *int) []int {
			var got []int
			for len(got) < v.Len() {
				got = append(got, v.Slice(len(got), v.Len())...)
			}
			if !slices.Equal(got, model) {
				t.Fatalf("in slices: %v, want %v", got, model)
			}
			return model
		},
	)
}

// A result of Slice is unaffected by later appends and truncations.
func TestSlicesStayValid(t *testing.T) {
	var v Vector[int]
	for i := range 300 {
		v.Append(i)
	}

	early := v.Slice(260, 290)
	want := slices.Clone(early)
	v.Truncate(270)
	for i := range 50 {
		v.Append(-i)
	}
	if !slices.Equal(early, want) {
		t.Fatalf("slice changed to %v", early)
	}
}

func BenchmarkClone10000(b *testing.B) {
	var v Vector[int64]
	for i := range int64(10000) {
		v.Append(i)
	}
	for b.Loop() {
		c := v.Clone()
		_ = c
	}
}
