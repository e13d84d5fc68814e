package mvcc

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
)

func checkIndex(t rapid.TB, x *index) {
	t.Helper()
	if err := x.check(); err != nil {
		t.Fatalf("%v", err)
	}
}

func testKey(i int) string { return fmt.Sprintf("%05d", i) }

// testPut makes a version of a key, a deletion if it isn't live.
func (x *index) testPut(key string, live bool) {
	v := &version{key: key, mod: 2}
	if live {
		v.number = 1
	}
	x.put(x.find(key), v)
}

// ascending returns an index of the even numbers below 2n, inserted in order, so that all chunks but the last are
// full.
func ascending(n int) *index {
	x := newIndex()
	for i := range n {
		x.testPut(testKey(2*i), true)
	}
	return &x
}

func indexKeys(x *index, span kv.Span) (keys []string) {
	for v := range x.scan(span) {
		keys = append(keys, v.key)
	}
	return keys
}

// A key is inserted at every position of cloned indexes of one to three chunks. This covers every chunk boundary and
// both halves of every split.
func TestInsertEverywhere(t *testing.T) {
	for _, n := range []int{0, 1, chunkSize - 1, chunkSize, chunkSize + 1, 2*chunkSize - 1, 2 * chunkSize, 2*chunkSize + 1, 3 * chunkSize} {
		original := ascending(n)
		want := indexKeys(original, kv.Prefix(""))
		for i := -1; i < 2*n; i += 2 {
			x := original.clone()
			key := testKey(i)
			x.testPut(key, true)
			checkIndex(t, &x)
			p, _ := slices.BinarySearch(want, key)
			if got := indexKeys(&x, kv.Prefix("")); !slices.Equal(got, slices.Insert(slices.Clone(want), p, key)) {
				t.Fatalf("%q into %d keys: %q", key, n, got)
			}
			if x.get(key) == nil || original.get(key) != nil {
				t.Fatalf("%q into %d keys of a clone: found %v, in the original %v", key, n, x.get(key), original.get(key))
			}
		}
		if got := indexKeys(original, kv.Prefix("")); !slices.Equal(got, want) {
			t.Fatalf("the original changed: %q", got)
		}
	}
}

// Each key of about one, two and three chunks is removed, and then all of them
// from the left, from the right and from the middle.
func TestRemoveEverywhere(t *testing.T) {
	for _, n := range []int{1, 2, chunkSize, chunkSize + 1, 2*chunkSize + chunkSize/2} {
		original := ascending(n)
		want := indexKeys(original, kv.Prefix(""))
		for i := range n {
			x := original.clone()
			x.remove(x.find(testKey(2 * i)))
			checkIndex(t, &x)
			if got := indexKeys(&x, kv.Prefix("")); !slices.Equal(got, slices.Delete(slices.Clone(want), i, i+1)) {
				t.Fatalf("%d of %d: %q", i, n, got)
			}
		}

		for name, next := range map[string]func(left int) int{
			"left":   func(int) int { return 0 },
			"right":  func(left int) int { return left - 1 },
			"middle": func(left int) int { return left / 2 },
			"wild":   func(left int) int { return 7919 * left % left },
		} {
			x := original.clone()
			left := slices.Clone(want)
			for len(left) > 0 {
				i := next(len(left))
				x.remove(x.find(left[i]))
				left = slices.Delete(left, i, i+1)
				checkIndex(t, &x)
				if got := x.count(kv.Prefix(""), latest); got != int64(len(left)) {
					t.Fatalf("from the %s: %d of %d left, want %d", name, got, n, len(left))
				}
			}
			if treeOf(&x).Len() != 0 {
				t.Fatalf("from the %s: %d chunks left", name, treeOf(&x).Len())
			}
			x.testPut("again", true)
			checkIndex(t, &x)
		}
	}
}

// count agrees with a linear scan for all spans over three chunks in which every third key is deleted.
func TestCountOfEverySpan(t *testing.T) {
	const n = 2*chunkSize + 40
	x := ascending(n)
	live := make([]bool, n)
	for i := range live {
		live[i] = i%3 != 0
		x.testPut(testKey(2*i), live[i])
	}
	checkIndex(t, x)

	for i := -1; i <= 2*n; i++ {
		want, unbounded := int64(0), int64(0)
		for k := max(0, (i+1)/2); k < n; k++ {
			if live[k] {
				unbounded++
			}
		}

		for j := i; j <= 2*n; j++ {
			span := kv.Span{Key: testKey(i), End: testKey(j)}
			if got := x.count(span, latest); got != want {
				t.Fatalf("%v: %d, want %d", span, got, want)
			}
			if got := x.count(kv.Span{Key: testKey(j), End: testKey(i)}, latest); got != 0 {
				t.Fatalf("%v inverted: %d", span, got)
			}
			if j >= 0 && j < 2*n && j%2 == 0 && live[j/2] {
				want++
			}
		}
		if got := x.count(kv.Span{Key: testKey(i), End: "\x00"}, latest); got != unbounded {
			t.Fatalf("from %d: %d, want %d", i, got, unbounded)
		}
	}
}

// Any order of puts, deletions, removals and clones, against a map.
func TestIndexAgainstMap(t *testing.T) {
	type pair struct {
		x    *index
		want map[string]bool
	}
	rapid.Check(t, func(t *rapid.T) {
		start := newIndex()
		pairs := []pair{{&start, map[string]bool{}}}
		for range rapid.IntRange(1, 12).Draw(t, "rounds") {
			p := pairs[rapid.IntRange(0, len(pairs)-1).Draw(t, "index")]
			if rapid.Bool().Draw(t, "clone") {
				x := p.x.clone()
				want := map[string]bool{}
				maps.Copy(want, p.want)
				p = pair{&x, want}
				pairs = append(pairs, p)
			}

			from := rapid.IntRange(0, 1000).Draw(t, "from")
			step := rapid.SampledFrom([]int{1, -1, 7, 389}).Draw(t, "step")
			kind := rapid.IntRange(0, 4).Draw(t, "kind")
			for i := range rapid.IntRange(1, 400).Draw(t, "keys") {
				key := testKey(((from+i*step)%1000 + 1000) % 1000)
				switch at := p.x.find(key); {
				case kind < 4:
					p.x.testPut(key, kind > 0)
					p.want[key] = kind > 0
				case at.found:
					p.x.remove(at)
					delete(p.want, key)
				}
			}
		}

		for _, p := range pairs {
			checkIndex(t, p.x)
			span := kv.Span{Key: testKey(rapid.IntRange(0, 1000).Draw(t, "key")), End: testKey(rapid.IntRange(0, 1000).Draw(t, "end"))}
			count := int64(0)
			keys := 0
			for key, live := range p.want {
				if got := p.x.get(key); got.live() != live {
					t.Fatalf("%q: %v, want %v", key, got, live)
				}
				if span.Contains(key) {
					keys++
					if live {
						count++
					}
				}
			}

			if got := p.x.count(span, latest); got != count {
				t.Fatalf("count of %v: %d, want %d", span, got, count)
			}
			if got := indexKeys(p.x, span); len(got) != keys || !slices.IsSorted(got) {
				t.Fatalf("%v: %q, want %d keys", span, got, keys)
			}
		}
	})
}

// Ascending inserts fill chunks completely, and other orders at least half. Removals merge sparse chunks.
func TestChunksAreWellFilled(t *testing.T) {
	const n = 100 * chunkSize
	for name, tc := range map[string]struct{ step, maxChunks int }{"ascending": {1, 100}, "scattered": {7919, 170}, "descending": {-1, 200}} {
		x := newIndex()
		for i := range n {
			x.testPut(fmt.Sprintf("%06d", (i*tc.step%n+n)%n), true)
		}
		if got := treeOf(&x).Len(); got > tc.maxChunks {
			t.Errorf("%s: %d chunks, expected at most %d", name, got, tc.maxChunks)
		}

		for i := range n {
			if i%50 != 0 {
				x.remove(x.find(fmt.Sprintf("%06d", i)))
			}
		}
		checkIndex(t, &x)
		if got := treeOf(&x).Len(); got > 2*n/50/(chunkSize/4) {
			t.Errorf("%s: %d chunks for %d keys", name, got, n/50)
		}
	}
}

// Descending inserts after a full chunk must not create one chunk per key.
func TestDescendingIntoAGap(t *testing.T) {
	x := ascending(2 * chunkSize)
	for i := range 10 * chunkSize {
		x.testPut(fmt.Sprintf("%s/%05d", testKey(2*chunkSize-2), 99999-i), true)
	}
	checkIndex(t, x)
	if got := treeOf(x).Len(); got > 24 {
		t.Errorf("%d chunks for %d keys", got, 12*chunkSize)
	}
}

func TestBitmap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var m bitmap
		var want []bool
		for range rapid.IntRange(0, chunkSize).Draw(t, "n") {
			i := rapid.IntRange(0, len(want)).Draw(t, "i")
			on := rapid.Bool().Draw(t, "on")
			m.insert(i, on)
			want = slices.Insert(want, i, on)
		}

		i := rapid.IntRange(0, len(want)).Draw(t, "from")
		j := rapid.IntRange(i, len(want)).Draw(t, "to")
		in, all := 0, 0
		for k, on := range want {
			if on {
				all++
				if k >= i && k < j {
					in++
				}
			}
		}
		if m.count(i, j) != in || m.countAll() != all {
			t.Fatalf("%d from %d to %d, want %d; %d in all, want %d", m.count(i, j), i, j, in, m.countAll(), all)
		}
	})
}

// A span between two keys visits no chunk, which would count against the budget.
func TestEmptySpanVisitsNoChunk(t *testing.T) {
	x := ascending(chunkSize)
	x.visitChunks(kv.Span{Key: testKey(1), End: testKey(2)}, kv.SortAscend, func(_ *chunk, i, j int) bool {
		t.Errorf("visited the keys from %d to %d", i, j)
		return true
	})
}
