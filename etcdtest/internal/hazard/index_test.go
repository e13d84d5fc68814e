package hazard

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
)

func TestSpanMapAgainstScan(t *testing.T) {
	key := rapid.Custom(func(t *rapid.T) string {
		prefix := rapid.SampledFrom([]string{"", strings.Repeat("a", maxPrefixBytes-1)}).Draw(t, "prefix")
		return prefix + rapid.StringOfN(rapid.SampledFrom([]rune("\x00ab")), 0, 3, -1).Draw(t, "suffix")
	})
	span := rapid.Custom(func(t *rapid.T) kv.Span {
		end := rapid.OneOf(key, rapid.SampledFrom([]string{"", "\x00"}))
		return kv.Span{Key: key.Draw(t, "key"), End: end.Draw(t, "end")}
	})

	rapid.Check(t, func(t *rapid.T) {
		spans := rapid.SliceOf(span).Draw(t, "spans")
		m := newSpanMap[kv.Span]()
		for _, s := range spans {
			*m.at(s) = s
		}

		for _, key := range rapid.SliceOfN(key, 10, 10).Draw(t, "keys") {
			found := map[kv.Span]int{}
			for s := range m.containing(key) {
				found[*s]++
			}
			for _, s := range spans {
				if found[s] > 1 || (found[s] == 1) != s.Contains(key) {
					t.Fatalf("%q was found %d times in %v", key, found[s], s)
				}
			}
		}
	})
}
