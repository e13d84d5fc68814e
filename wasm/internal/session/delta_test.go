package session

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// The page can reconstruct each list from the previous one and the patch.
func TestThinnedListsAreWhole(t *testing.T) {
	list := rapid.SliceOfN(rapid.IntRange(0, 9), 0, 12)
	rapid.Check(t, func(t *rapid.T) {
		old, next := list.Draw(t, "old"), list.Draw(t, "next")
		if rapid.Bool().Draw(t, "goes on") {
			next = slices.Concat(old[rapid.IntRange(0, len(old)).Draw(t, "gone"):], next)
		}
		gone, added := diff(old, next)
		var made []int
		for i, x := range old {
			if !slices.Contains(gone, i) {
				made = append(made, x)
			}
		}
		if made = append(made, added...); !slices.Equal(made, next) {
			t.Fatalf("%v without %v and with %v is not %v", old, gone, added, next)
		}
	})
}

// While time runs, a frame contains only changes. The first one is complete.
func TestFramesAreThin(t *testing.T) {
	s, _ := opened(t, busy)
	arrive(t, s, second)
	var delta DeltaEncoder
	f := must(t, s, Command{Kind: Advance, Time: second / 60})
	whole := len(f.AppendJSON(nil))
	delta.Encode(&f)
	if n := len(f.AppendJSON(nil)); n != whole {
		t.Errorf("the first frame has %d bytes, not %d", n, whole)
	}
	f = must(t, s, Command{Kind: Advance, Time: second / 60})
	whole = len(f.AppendJSON(nil))
	delta.Encode(&f)
	if n := len(f.AppendJSON(nil)); n > whole*2/3 {
		t.Errorf("the second frame has %d bytes of %d", n, whole)
	}
}
