package spec

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// NotRecorded stands for a revision, version, lease ID or count that a history omits. It matches every number.
const NotRecorded = -1

// Matches reports whether resp is a correct response to r, which must be the request last passed to Apply.
func (s *Store) Matches(r kv.Request, resp kv.Response) bool {
	return s.out.matches(r, resp, s.valuesOnly)
}

// Response returns the response to r, which must be the request last passed to Apply.
func (s *Store) Response(r kv.Request) kv.Response { return s.out.response(r) }

// MatchesRange reports whether resp contains the correct key-value pairs for r. It ignores compactions and the header
// revision, so that a read at an explicit revision can be checked after later requests were applied.
func (s *Store) MatchesRange(r kv.RangeRequest, resp kv.Response) bool {
	s.out.reset()
	s.readRange(&r, &s.out)
	s.out.revision = resp.At()
	return s.Matches(r, resp)
}

// responseBuffer holds the response to any request on keys. Its slices are reused, so that checking does not allocate.
type responseBuffer struct {
	revision kv.Revision
	// kvs holds the key-value pairs that a range request read, or that a put or a deletion replaced.
	kvs []kv.KeyValue
	// count is the number of keys in the requested range, or the number of keys deleted.
	count     int64
	more      bool
	succeeded bool
	inner     []responseBuffer
	// tieEnds holds the end index in kvs of each run of pairs that tie in the requested sort order, and so may be
	// returned in any order. It is empty when sorting by key.
	tieEnds []int
}

// reset empties the buffer for the next response, and keeps the capacity of its slices.
func (a *responseBuffer) reset() {
	*a = responseBuffer{kvs: a.kvs[:0], inner: a.inner[:0], tieEnds: a.tieEnds[:0]}
}

// appendInner appends an empty response for one operation of a transaction, and returns it.
func (a *responseBuffer) appendInner() *responseBuffer {
	// Reslice instead of appending, so that an old element's slices are reused.
	a.inner = slices.Grow(a.inner, 1)[:len(a.inner)+1]
	last := &a.inner[len(a.inner)-1]
	last.reset()
	return last
}

// matches reports whether clientResp, a client's response to r, equals the expected response in the buffer. Key-value
// pairs that tie in the requested sort order can be in any order. If valuesOnly is set, revisions and versions are
// ignored.
func (a *responseBuffer) matches(r kv.Request, clientResp kv.Response, valuesOnly bool) bool {
	if !valuesOnly && a.revision != clientResp.At() {
		return false
	}

	switch clientResp := clientResp.(type) {
	case kv.RangeResponse:
		return sameNumber(clientResp.Count, a.count) && a.more == clientResp.More &&
			a.matchesSorted(clientResp.KVs, valuesOnly)
	case kv.PutResponse:
		if clientResp.PrevKV == nil {
			return len(a.kvs) == 0
		}
		return len(a.kvs) == 1 && matchPair(&a.kvs[0], clientResp.PrevKV, valuesOnly)
	case kv.DeleteRangeResponse:
		return a.count == clientResp.Deleted && matchPairs(a.kvs, clientResp.PrevKVs, valuesOnly)
	case kv.TxnResponse:
		return a.matchesTxn(r.(kv.TxnRequest), &clientResp, valuesOnly)
	case kv.CompactResponse:
		return true
	}
	return false
}

// matchesTxn reports whether clientResp, a client's response to r, has the expected branch and inner responses.
func (a *responseBuffer) matchesTxn(r kv.TxnRequest, clientResp *kv.TxnResponse, valuesOnly bool) bool {
	if a.succeeded != clientResp.Succeeded || len(a.inner) != len(clientResp.Responses) {
		return false
	}

	branch := Branch(r, clientResp.Succeeded)
	for i := range a.inner {
		if !a.inner[i].matches(branch[i], clientResp.Responses[i], valuesOnly) {
			return false
		}
	}
	return true
}

// matchPair reports whether a and b agree in all recorded fields. valuesOnly excludes revisions and versions.
func matchPair(a, b *kv.KeyValue, valuesOnly bool) bool {
	if valuesOnly {
		return a.Key == b.Key && a.Value == b.Value && sameNumber(a.Lease, b.Lease)
	}
	return *a == *b || SamePair(a, b) // == is a fast path for fully recorded pairs
}

// SamePair reports whether two key-value pairs are equal in all fields that were recorded.
func SamePair(a, b *kv.KeyValue) bool {
	return a.Key == b.Key && a.Value == b.Value && sameNumber(a.Lease, b.Lease) &&
		sameNumber(a.CreateRevision, b.CreateRevision) && sameNumber(a.ModRevision, b.ModRevision) &&
		sameNumber(a.Version, b.Version)
}

// sameNumber reports whether a equals b, or either is NotRecorded.
func sameNumber[N ~int64](a, b N) bool {
	return a == b || a == NotRecorded || b == NotRecorded
}

// matchPairs reports whether two lists have the same pairs in the same order.
func matchPairs(a, b []kv.KeyValue, valuesOnly bool) bool {
	same := len(a) == len(b)
	for i := 0; same && i < len(a); i++ {
		same = matchPair(&a[i], &b[i], valuesOnly)
	}
	return same
}

// matchesSorted reports whether clientKVs holds the expected pairs, a.kvs, in a valid order. Pairs that tie in the
// sort order can be permuted, because etcd's sort is not stable.
func (a *responseBuffer) matchesSorted(clientKVs []kv.KeyValue, valuesOnly bool) bool {
	same := matchPairs(a.kvs, clientKVs, valuesOnly)
	if same || len(a.tieEnds) == 0 || len(clientKVs) != len(a.kvs) {
		return same
	}

	// Sort each run of ties by key on both sides, so that the order within it does not matter.
	byKey := func(x, y kv.KeyValue) int { return strings.Compare(x.Key, y.Key) }
	want := slices.Clone(a.kvs)
	got := slices.Clone(clientKVs)
	start := 0
	for _, end := range a.tieEnds {
		slices.SortFunc(want[start:end], byKey)
		slices.SortFunc(got[start:end], byKey)
		start = end
	}
	return matchPairs(want, got, valuesOnly)
}

// response copies the buffer into a kv.Response of the type that r requires.
func (a *responseBuffer) response(r kv.Request) kv.Response {
	h := kv.Header{Revision: a.revision}
	switch r := r.(type) {
	case kv.RangeRequest:
		return kv.RangeResponse{Header: h, KVs: clonePairs(a.kvs), More: a.more, Count: a.count}
	case kv.PutRequest:
		if len(a.kvs) == 1 {
			return kv.PutResponse{Header: h, PrevKV: new(a.kvs[0])}
		}
		return kv.PutResponse{Header: h}
	case kv.DeleteRangeRequest:
		return kv.DeleteRangeResponse{Header: h, Deleted: a.count, PrevKVs: clonePairs(a.kvs)}
	case kv.TxnRequest:
		resp := kv.TxnResponse{Header: h, Succeeded: a.succeeded}
		for i, op := range Branch(r, a.succeeded) {
			resp.Responses = append(resp.Responses, a.inner[i].response(op))
		}
		return resp
	}
	return kv.CompactResponse{Header: h}
}

// clonePairs returns a copy of pairs, or nil if it is empty.
func clonePairs(pairs []kv.KeyValue) []kv.KeyValue {
	if len(pairs) == 0 {
		return nil
	}
	return slices.Clone(pairs)
}
