package hazard

import (
	"iter"

	"github.com/castaway-kv/castaway/kv"
)

// spanMap maps spans to values, and finds the spans that contain a key without trying them all.
type spanMap[V any] struct {
	values map[kv.Span]*V
	// byPrefix files each span under a prefix that all its keys share.
	byPrefix map[string][]kv.Span
}

// maxPrefixBytes limits how many prefixes of a long key have to be looked up.
const maxPrefixBytes = 256

func newSpanMap[V any]() spanMap[V] { return spanMap[V]{map[kv.Span]*V{}, map[string][]kv.Span{}} }

// at returns the value of span, adding a zero value if there's none yet.
func (m spanMap[V]) at(span kv.Span) *V {
	if m.values[span] == nil {
		prefix := sharedPrefix(span)
		prefix = prefix[:min(len(prefix), maxPrefixBytes)]
		m.byPrefix[prefix] = append(m.byPrefix[prefix], span)
		m.values[span] = new(V)
	}
	return m.values[span]
}

// containing iterates over the values of the spans that contain key.
func (m spanMap[V]) containing(key string) iter.Seq[*V] {
	return func(yield func(*V) bool) {
		for n := range min(len(key), maxPrefixBytes) + 1 {
			for _, span := range m.byPrefix[key[:n]] {
				if span.Contains(key) && !yield(m.values[span]) {
					return
				}
			}
		}
	}
}

// sharedPrefix returns a prefix of every key in span.
func sharedPrefix(span kv.Span) string {
	switch span.End {
	case "":
		return span.Key
	case kv.Prefix("").End: // there's no upper bound
		return ""
	}

	n := 0
	for n < min(len(span.Key), len(span.End)) && span.Key[n] == span.End[n] {
		n++
	}
	return span.Key[:n]
}

// callIndex finds calls by their keys. Each list is in the order of time.
type callIndex struct{ spanMap[[]*call] }

// newCallIndex files each call under the spans that spansOf returns for it.
func newCallIndex(calls []*call, spansOf func(*call) []kv.Span) callIndex {
	index := callIndex{newSpanMap[[]*call]()}
	for _, c := range calls {
		for _, span := range spansOf(c) {
			list := index.at(span)
			*list = append(*list, c)
		}
	}
	return index
}

// firstAfter returns the first call about key that was sent after m, or nil.
func (index callIndex) firstAfter(key string, m moment) (first *call) {
	for calls := range index.containing(key) {
		first = earlier(first, firstAfter(*calls, m))
	}
	return first
}

// firstAfter returns the first of calls that was sent after m, or nil.
func firstAfter(calls []*call, m moment) *call {
	if later := sentAfter(calls, m); len(later) > 0 {
		return later[0]
	}
	return nil
}

// earlier returns the call that was sent first. Either can be nil.
func earlier(a, b *call) *call {
	if a == nil || (b != nil && b.sent < a.sent) {
		return b
	}
	return a
}
