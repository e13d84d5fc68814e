package storecase

import (
	"fmt"
	"math"
	"strings"

	"github.com/castaway-kv/castaway/internal/fuzz/generate"
	"github.com/castaway-kv/castaway/kv"
)

// requestGenerator generates a sequence of requests without seeing the responses.
type requestGenerator struct {
	rng         generate.Source
	numRequests int
	// kinds lists the generators that this run uses. Some are repeated to give them more weight.
	kinds []func() kv.Request
	// keys are the keys of most requests. If numKeys is not 0, there are as many numbered keys in addition.
	keys    []string
	numKeys int
	// hasLargeValues allows values up to the limit on the size of a request.
	hasLargeValues bool
	// revision estimates the store's revision, and compacted that of the last compaction.
	revision, compacted kv.Revision
	// granted lists the leases that have been requested so far.
	granted []kv.LeaseID
}

// someKeys has keys that are neighbors, prefixes of each other, at the ends of the key space, long, or hard to quote.
var someKeys = []string{
	"a", "b", "b/1", "b/2", "c", "a\x00", "b0", "\x00", "\xff", "a\xff", "\xff\xff", "b " + strings.Repeat("x", 600),
	"-d", "#", "it's", `"\`, "é\n", "a b",
}

func newRequestGenerator(rng generate.Source) *requestGenerator {
	g := &requestGenerator{rng: rng, numRequests: 4 + rng("requests", 16<<rng("more requests", 4)), revision: 1}
	g.keys = someKeys[:2+rng("keys", len(someKeys)-1)]
	g.kinds = []func() kv.Request{g.put, g.put, g.put}
	for _, kind := range []func() kv.Request{
		g.put, g.get, g.get, g.deletion, g.txn, g.txn, g.compaction, g.leaseRequest, g.leaseRequest,
	} {
		for range rng("weight", 4) {
			g.kinds = append(g.kinds, kind)
		}
	}
	for _, kind := range []func() kv.Request{g.alarm, g.command, g.atLimit} {
		if rng.OneInThree("rare kind") {
			g.kinds = append(g.kinds, kind)
		}
	}
	switch size := rng("size", 64); {
	case size == 63:
		g.hasLargeValues, g.numRequests = true, min(g.numRequests, 8)
	case size >= 54:
		g.numKeys, g.numRequests = 40<<rng("many keys", 6), min(g.numRequests, 48)
		for range 1 + len(g.kinds)/3 {
			g.kinds = append(g.kinds, g.bulkPut)
		}
	}
	return g
}

func choose[T any](rng generate.Source, label string, options ...T) T {
	return options[rng(label, len(options))]
}

func (g *requestGenerator) rarely(label string) bool { return g.rng(label, 64) == 63 }

func (g *requestGenerator) sometimes(label string) bool { return g.rng(label, 6) == 5 }

func (g *requestGenerator) request() kv.Request {
	r := choose(g.rng, "kind", g.kinds...)()
	if _, isPut := r.(kv.PutRequest); isPut || kv.Grows(r) && g.rng.CoinFlip("writes") {
		g.revision++
	}
	return r
}

func numberedKey(i int) string { return fmt.Sprintf("b/%04d", i) }

func (g *requestGenerator) key() string {
	switch {
	case g.rarely("empty key") && g.rng.CoinFlip("really"):
		return ""
	case g.numKeys > 0 && !g.sometimes("other key"):
		return numberedKey(g.rng("key", g.numKeys))
	}
	return choose(g.rng, "key", g.keys...)
}

func (g *requestGenerator) value() string {
	switch {
	case g.hasLargeValues && g.rng.OneInThree("large"):
		return strings.Repeat("v", 1<<(14+g.rng("length", 4)))
	case g.rng("long", 16) == 15:
		return strings.Repeat("v", g.rng("length", 800))
	case g.sometimes("odd value"):
		return choose(g.rng, "value", "", choose(g.rng, "key", g.keys...))
	}
	return fmt.Sprint(g.rng("value", 4))
}

func (g *requestGenerator) span() kv.Span {
	key := g.key()
	switch g.rng("span", 10) {
	case 0, 1, 2:
		return kv.Span{Key: key}
	case 3:
		return kv.Prefix(key[:g.rng("prefix", len(key)+1)])
	case 4:
		return kv.Prefix("")
	case 5:
		return kv.Span{Key: key, End: "\x00"}
	case 6:
		return kv.Span{Key: key, End: g.key()} // often empty
	}
	other := g.key()
	return kv.Span{Key: min(key, other), End: max(key, other)}
}

// someRevision returns a revision that is likely to be near the current one or the last compaction, or between them.
func (g *requestGenerator) someRevision() kv.Revision {
	near := kv.Revision(g.rng("near", 3) - 1)
	switch g.rng("revision", 8) {
	case 0, 1:
		return g.revision + near
	case 2:
		return g.compacted + near
	case 3:
		return kv.Revision(g.rng("any", int(g.revision)+3) - 2)
	}
	return g.revision - kv.Revision(g.rng("back", 1+int(max(0, g.revision-g.compacted))))
}

func (g *requestGenerator) leaseID() kv.LeaseID {
	if len(g.granted) > 0 && !g.sometimes("any lease") {
		return choose(g.rng, "lease", g.granted...)
	}
	return kv.LeaseID(g.rng("lease", 8) - 2)
}

func (g *requestGenerator) put() kv.Request {
	r := kv.PutRequest{
		Key: g.key(), PrevKV: g.rng.OneInThree("prev kv"),
		IgnoreValue: g.rng("ignore value", 10) == 9, IgnoreLease: g.rng("ignore lease", 10) == 9,
	}
	if !r.IgnoreValue || g.sometimes("invalid") {
		r.Value = g.value()
	}
	if len(g.granted) > 0 && g.rng.CoinFlip("lease") && (!r.IgnoreLease || g.sometimes("invalid")) {
		r.Lease = g.leaseID()
	}
	return r
}

func (g *requestGenerator) get() kv.Request {
	r := kv.RangeRequest{
		Span: g.span(), KeysOnly: g.sometimes("keys only"), CountOnly: g.sometimes("count only"),
		Serializable: g.sometimes("serializable"),
	}
	if g.rng.OneInThree("old") {
		r.Revision = g.someRevision()
	}
	if g.rng.CoinFlip("limit") {
		r.Limit = choose(g.rng, "limit", 1, 1, 2, 3, int64(g.rng("limit", 8+g.numKeys)), -1, math.MaxInt64)
	}
	if g.rng.CoinFlip("sort") {
		r.Order, r.Target = kv.SortOrder(g.rng("order", 3)), kv.SortTarget(g.rng("target", 5))
	}
	if g.rarely("invalid sort") {
		r.Order, r.Target = kv.SortOrder(2+g.rng("order", 2)), kv.SortTarget(4+g.rng("target", 2))
	}
	for _, bound := range []*kv.Revision{
		&r.MinModRevision, &r.MaxModRevision, &r.MinCreateRevision, &r.MaxCreateRevision,
	} {
		if g.rng("bound", 10) == 9 {
			*bound = g.someRevision()
		}
	}
	return r
}

func (g *requestGenerator) deletion() kv.Request {
	r := kv.DeleteRangeRequest{Span: g.span(), PrevKV: g.rng.CoinFlip("prev kv")}
	if g.numKeys == 0 && g.rng.CoinFlip("one key") { // otherwise the store would mostly be empty
		r.End = ""
	}
	return r
}

func (g *requestGenerator) compaction() kv.Request {
	r := kv.CompactRequest{Revision: g.someRevision()}
	g.compacted = max(g.compacted, min(r.Revision, g.revision))
	return r
}

func (g *requestGenerator) txn() kv.Request {
	if g.sometimes("read-only") {
		return g.txnOf(g.get)
	}
	return g.nestedTxn(2)
}

func (g *requestGenerator) nestedTxn(depth int) kv.Request {
	return g.txnOf(func() kv.Request {
		if depth > 0 && g.sometimes("nested") {
			return g.nestedTxn(depth - 1)
		}
		return choose(g.rng, "operation", g.put, g.put, g.get, g.deletion)()
	})
}

// txnOf returns a transaction of operations from op. It may change a key twice, which is invalid.
func (g *requestGenerator) txnOf(op func() kv.Request) (r kv.TxnRequest) {
	for range g.rng("compares", 3) {
		r.Compare = append(r.Compare, g.compare())
	}
	for range g.rng("success", 5) {
		r.Success = append(r.Success, op())
	}
	for range g.rng("failure", 3) {
		r.Failure = append(r.Failure, op())
	}
	return r
}

func (g *requestGenerator) compare() kv.Compare {
	c := kv.Compare{Key: g.key(), Target: kv.Target(g.rng("target", 5)), Operator: kv.Operator(g.rng("operator", 4))}
	if g.rng.OneInThree("range") {
		span := g.span()
		c.Key, c.End = span.Key, span.End
	}
	switch c.Target {
	case kv.TargetValue:
		c.Value = g.value()
	case kv.TargetVersion:
		c.Number = int64(g.rng("version", 4))
	case kv.TargetLease:
		c.Number = int64(g.leaseID())
	case kv.TargetCreate, kv.TargetMod:
		c.Number = choose(g.rng, "revision", 0, int64(g.someRevision()))
	}
	if g.rarely("unknown target") {
		c.Target = kv.TargetLease + 1
	}
	if g.rarely("unknown operator") {
		c.Operator = kv.NotEqual + 1
	}
	return c
}

// bulkPut returns a transaction that puts many numbered keys, in ascending or descending order.
func (g *requestGenerator) bulkPut() kv.Request {
	var r kv.TxnRequest
	first, stride := g.rng("first", g.numKeys), choose(g.rng, "stride", 1, 1, 3, g.numKeys-1)
	lease := choose(g.rng, "lease", append([]kv.LeaseID{0, 0}, g.granted...)...)
	for i := range min(g.numKeys, choose(g.rng, "puts", kv.MaxTxnOps, 1+g.rng("puts", kv.MaxTxnOps))) {
		key := numberedKey((first + i*stride) % g.numKeys)
		r.Success = append(r.Success, kv.PutRequest{Key: key, Value: fmt.Sprint(g.rng("value", 4)), Lease: lease})
	}
	return r
}

// atLimit returns a request that is at a limit of kv.Validate, or just beyond it.
func (g *requestGenerator) atLimit() kv.Request {
	n := kv.MaxTxnOps + g.rng("beyond", 2)
	var r kv.TxnRequest
	switch limit := g.rng("limit", 8); {
	case g.hasLargeValues:
		put := kv.PutRequest{Key: "large", Value: strings.Repeat("v", kv.MaxRequestBytes+1)}
		excess := len(kv.AppendRequest(nil, put)) - kv.MaxRequestBytes
		put.Value = put.Value[excess-g.rng("beyond", 2):]
		return put
	case limit == 0:
		for range n {
			r.Compare = append(r.Compare, kv.Compare{Key: "a", Operator: kv.NotEqual, Number: -1})
		}
	case limit == 1: // a nested transaction gets what its parent leaves
		var inner kv.TxnRequest
		for range n - 1 {
			inner.Failure = append(inner.Failure, kv.RangeRequest{Span: kv.Span{Key: "a"}})
		}
		r.Success = []kv.Request{inner}
	case limit == 2:
		r.Success = []kv.Request{g.put()}
		for range n - 1 {
			r = kv.TxnRequest{Success: []kv.Request{r}}
		}
	default: // the last put may repeat a key
		n = choose(g.rng, "puts", n, 2+g.rng("puts", 40), 2+g.rng("puts", 40), 2+g.rng("puts", 4))
		for i := range n - 1 {
			r.Success = append(r.Success, kv.PutRequest{Key: numberedKey(i)})
		}
		r.Success = append(r.Success, kv.PutRequest{Key: numberedKey(g.rng("last", 2*n))})
	}
	return r
}

func (g *requestGenerator) leaseRequest() kv.Request {
	if len(g.granted) > 0 && !g.rng.OneInThree("grant") {
		return g.leaseUse(g.leaseID())
	}
	r := kv.LeaseGrantRequest{ID: kv.LeaseID(g.rng("lease", 8) - 2), TTL: choose[kv.TTL](g.rng, "ttl", 1, 1, 2, 5)}
	if g.sometimes("extreme") {
		r.TTL = choose(g.rng, "ttl", 0, -1, kv.MaxTTL, kv.MaxTTL+1)
	}
	g.granted = append(g.granted, r.ID)
	return r
}

// leaseUse returns a request that depends on whether a lease exists.
func (g *requestGenerator) leaseUse(id kv.LeaseID) kv.Request {
	return choose[kv.Request](g.rng, "use",
		kv.LeaseKeepAliveRequest{ID: id}, kv.LeaseKeepAliveRequest{ID: id}, kv.LeaseRevokeRequest{ID: id},
		kv.LeaseTimeToLiveRequest{ID: id}, kv.LeaseTimeToLiveRequest{ID: id, Keys: true}, kv.LeaseListRequest{},
		kv.PutRequest{Key: g.key(), Lease: id},
	)
}

func (g *requestGenerator) alarm() kv.Request {
	return kv.AlarmRequest{
		Action: choose(g.rng, "action", kv.ListAlarms, kv.RaiseAlarm, kv.DisarmAlarm, kv.DisarmAlarm),
		Member: uint64(1 + g.rng("member", 2)), Alarm: kv.Alarm(g.rng("alarm", 3)),
	}
}

func (g *requestGenerator) command() kv.Request {
	return kv.CommandRequest{Command: g.value(), Query: g.rng.CoinFlip("query")}
}
