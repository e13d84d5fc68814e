package auth

import (
	"sort"

	"github.com/castaway-kv/castaway/kv"
)

// interval holds the keys from begin up to, but not including, end. An empty end means that there is no upper bound.
type interval struct{ begin, end string }

// intervalOf converts s. In a span, an empty End means a single key, and "\x00" that there is no upper bound. In an
// interval, an empty end means the latter.
func intervalOf(s kv.Span) interval {
	switch s.End {
	case "":
		return interval{s.Key, s.Key + "\x00"}
	case "\x00":
		return interval{s.Key, ""}
	}
	return interval{s.Key, s.End}
}

// keySet is a list of intervals in ascending order, which neither overlap nor touch.
type keySet []interval

// extend adds a span that does not begin before any other in the set.
func (set keySet) extend(s kv.Span) keySet {
	x := intervalOf(s)
	if len(set) == 0 {
		return keySet{x}
	}

	switch last := &set[len(set)-1]; {
	case last.end == "": // it has no upper bound, and so covers x
	case last.end < x.begin:
		return append(set, x)
	case x.end == "" || x.end > last.end:
		// x overlaps or touches the last interval, and ends later. An empty end is unbounded.
		last.end = x.end
	}
	return set
}

// find returns the end of the interval that contains key, and whether there is one.
func (set keySet) find(key string) (end string, found bool) {
	// Only the last interval that begins at or before key can contain it.
	i := sort.Search(len(set), func(i int) bool { return set[i].begin > key }) - 1
	if i < 0 {
		return "", false
	}
	if isBounded := set[i].end != ""; isBounded && set[i].end <= key {
		return "", false
	}
	return set[i].end, true
}
