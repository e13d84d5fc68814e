// Package kvgen generates random requests to the store, for the fuzzer and for property tests.
//
// This package is not a supported API, and may change in any release.
package kvgen

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
)

// Generator generates a sequence of requests without seeing the responses.
type Generator struct {
	rng mix.Source
	// Length is the suggested number of requests. It is lower if they are expensive.
	Length int
	// kinds lists the generators that this run uses. Some are repeated to give them more weight.
	kinds []func() kv.Request
	// keys are the keys of most requests. If numKeys is not 0, there are as many numbered keys in addition.
	keys    []string
	numKeys int
	// hasLargeValues allows values up to the limit on the size of a request.
	hasLargeValues bool
	// isWellFormed rules out empty keys, and values of enumerations that have no name.
	isWellFormed bool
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

// New returns a generator with a random mix of requests of all kinds, including invalid ones and ones at each limit.
func New(rng mix.Source) *Generator {
	g := &Generator{rng: rng, Length: 4 + rng("requests", 16<<rng("more requests", 4)), revision: 1}
	g.keys = someKeys[:2+rng("keys", len(someKeys)-1)]

	g.kinds = []func() kv.Request{g.put, g.put, g.put}
	for _, kind := range g.commonKinds() {
		for range rng("weight", 4) {
			g.kinds = append(g.kinds, kind)
		}
	}
	for _, kind := range []func() kv.Request{g.alarm, g.command, g.atLimit} {
		if rng.OneInThree("rare kind") {
			g.kinds = append(g.kinds, kind)
		}
	}

	// Of 64 runs, one has large values and nine have many keys. Both are expensive, so they are kept short.
	switch size := rng("size", 64); {
	case size == 63:
		g.hasLargeValues = true
		g.Length = min(g.Length, 8)
	case size >= 54:
		g.numKeys = 40 << rng("many keys", 6)
		g.Length = min(g.Length, 48)
		for range 1 + len(g.kinds)/3 {
			g.kinds = append(g.kinds, g.bulkPut)
		}
	}
	return g
}

// WellFormed returns a generator of the requests on keys and leases that etcdctl can express. They use the given keys,
// also as values, and mostly the given leases. The store may still refuse them.
func WellFormed(rng mix.Source, keys []string, leases ...kv.LeaseID) *Generator {
	g := &Generator{rng: rng, Length: 60, keys: keys, isWellFormed: true, revision: 1, granted: slices.Clone(leases)}
	g.kinds = append(g.commonKinds(), g.put, g.put)
	return g
}

func (g *Generator) commonKinds() []func() kv.Request {
	return []func() kv.Request{
		g.put, g.get, g.get, g.deletion, g.txn, g.txn, g.compaction, g.leaseRequest, g.leaseRequest,
	}
}

// IsLarge reports whether the requests use many keys or large values.
func (g *Generator) IsLarge() bool { return g.numKeys > 0 || g.hasLargeValues }

// Requests returns the next g.Length requests.
func (g *Generator) Requests() (list []kv.Request) {
	for range g.Length {
		list = append(list, g.Request())
	}
	return list
}

// malformed decides, rarely, to make a request malformed.
func (g *Generator) malformed(label string) bool { return !g.isWellFormed && g.rng(label, 64) == 63 }

func (g *Generator) sometimes(label string) bool { return g.rng(label, 6) == 5 }

// Request returns the next request.
func (g *Generator) Request() kv.Request {
	r := g.rng.Pick("kind", g.kinds...)()
	// The generator sees no responses, so it can only guess whether r creates a revision.
	_, writes := r.(kv.PutRequest)
	if !writes && kv.Grows(r) {
		writes = g.rng.CoinFlip("writes")
	}
	if writes {
		g.revision++
	}
	return r
}

func numberedKey(i int) string { return fmt.Sprintf("b/%04d", i) }

func (g *Generator) key() string {
	switch {
	case g.malformed("empty key") && g.rng.CoinFlip("really"):
		return ""
	case g.numKeys > 0 && !g.sometimes("other key"):
		return numberedKey(g.rng("key", g.numKeys))
	}
	return g.rng.Pick("key", g.keys...)
}

func (g *Generator) value() string {
	switch {
	case g.hasLargeValues && g.rng.OneInThree("large"):
		// The value has 16 to 128 KiB.
		return strings.Repeat("v", 1<<(14+g.rng("length", 4)))
	case g.rng("long", 16) == 15:
		return strings.Repeat("v", g.rng("length", 800))
	case g.sometimes("odd value"):
		return g.rng.Pick("value", "", g.rng.Pick("key", g.keys...))
	}
	return fmt.Sprint(g.rng("value", 4))
}

// Span returns a single key, a prefix or a range.
func (g *Generator) Span() kv.Span {
	key := g.key()
	switch g.rng("span", 10) {
	case 0, 1, 2:
		return kv.Span{Key: key}
	case 3:
		return kv.Prefix(key[:g.rng("prefix", len(key)+1)])
	case 4:
		return kv.Prefix("")
	case 5:
		// This range end means that there is no upper bound.
		return kv.Span{Key: key, End: "\x00"}
	case 6:
		return kv.Span{Key: key, End: g.key()} // often empty
	}
	other := g.key()
	return kv.Span{Key: min(key, other), End: max(key, other)}
}

// Revision returns a revision that is likely to be near the current one or the last compaction, or between them.
func (g *Generator) Revision() kv.Revision {
	near := kv.Revision(g.rng("near", 3) - 1)
	switch g.rng("revision", 8) {
	case 0, 1:
		return g.revision + near
	case 2:
		return g.compacted + near
	case 3:
		// This includes 0 and the negative revisions -1 and -2.
		return kv.Revision(g.rng("any", int(g.revision)+3) - 2)
	}
	return g.revision - kv.Revision(g.rng("back", 1+int(max(0, g.revision-g.compacted))))
}

func (g *Generator) leaseID() kv.LeaseID {
	if len(g.granted) > 0 && !g.sometimes("any lease") {
		return g.rng.Pick("lease", g.granted...)
	}
	// IDs from -2 to 5 include negative ones, and 0, which means no lease.
	return kv.LeaseID(g.rng("lease", 8) - 2)
}

func (g *Generator) put() kv.Request {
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

func (g *Generator) get() kv.Request {
	r := kv.RangeRequest{
		Span: g.Span(), KeysOnly: g.sometimes("keys only"), CountOnly: g.sometimes("count only"),
		Serializable: g.sometimes("serializable"),
	}
	if g.rng.OneInThree("old") {
		r.Revision = g.Revision()
	}
	if g.rng.CoinFlip("limit") {
		r.Limit = g.rng.Pick("limit", 1, 1, 2, 3, int64(g.rng("limit", 8+g.numKeys)), -1, math.MaxInt64)
	}

	if g.rng.CoinFlip("sort") {
		r.Order = kv.SortOrder(g.rng("order", 3))
		r.Target = kv.SortTarget(g.rng("target", 5))
	}
	if g.malformed("invalid sort") {
		// Each is either the last valid value or the first invalid one.
		r.Order = kv.SortOrder(2 + g.rng("order", 2))
		r.Target = kv.SortTarget(4 + g.rng("target", 2))
	}

	for _, bound := range []*kv.Revision{
		&r.MinModRevision, &r.MaxModRevision, &r.MinCreateRevision, &r.MaxCreateRevision,
	} {
		if g.rng("bound", 10) == 9 {
			*bound = g.Revision()
		}
	}
	return r
}

func (g *Generator) deletion() kv.Request {
	r := kv.DeleteRangeRequest{Span: g.Span(), PrevKV: g.rng.CoinFlip("prev kv")}
	if g.numKeys == 0 && g.rng.CoinFlip("one key") { // otherwise the store would mostly be empty
		r.End = ""
	}
	return r
}

func (g *Generator) compaction() kv.Request {
	r := kv.CompactRequest{Revision: g.Revision()}
	g.compacted = max(g.compacted, min(r.Revision, g.revision))
	return r
}

func (g *Generator) txn() kv.Request {
	if g.sometimes("read-only") {
		return g.txnOf(g.get)
	}
	return g.nestedTxn(2)
}

func (g *Generator) nestedTxn(depth int) kv.Request {
	return g.txnOf(func() kv.Request {
		if depth > 0 && g.sometimes("nested") {
			return g.nestedTxn(depth - 1)
		}
		return g.rng.Pick("operation", g.put, g.put, g.get, g.deletion)()
	})
}

// txnOf returns a transaction of operations from op. It may change a key twice, which is invalid.
func (g *Generator) txnOf(op func() kv.Request) (r kv.TxnRequest) {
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

func (g *Generator) compare() kv.Compare {
	c := kv.Compare{Key: g.key(), Target: kv.Target(g.rng("target", 5)), Operator: kv.Operator(g.rng("operator", 4))}
	if g.rng.OneInThree("range") {
		span := g.Span()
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
		c.Number = g.rng.Pick("revision", 0, int64(g.Revision()))
	}

	if g.malformed("unknown target") {
		c.Target = kv.TargetLease + 1
	}
	if g.malformed("unknown operator") {
		c.Operator = kv.NotEqual + 1
	}
	return c
}

// bulkPut returns a transaction that puts many numbered keys, in ascending or descending order.
func (g *Generator) bulkPut() kv.Request {
	var r kv.TxnRequest
	first := g.rng("first", g.numKeys)
	// Modulo numKeys, a stride of numKeys-1 steps backward.
	stride := g.rng.Pick("stride", 1, 1, 3, g.numKeys-1)
	lease := g.rng.Pick("lease", append([]kv.LeaseID{0, 0}, g.granted...)...)
	for i := range min(g.numKeys, g.rng.Pick("puts", kv.MaxTxnOps, 1+g.rng("puts", kv.MaxTxnOps))) {
		key := numberedKey((first + i*stride) % g.numKeys)
		r.Success = append(r.Success, kv.PutRequest{Key: key, Value: fmt.Sprint(g.rng("value", 4)), Lease: lease})
	}
	return r
}

// atLimit returns a request that is at a limit of kv.Validate, or just beyond it.
func (g *Generator) atLimit() kv.Request {
	n := kv.MaxTxnOps + g.rng("beyond", 2)
	var r kv.TxnRequest
	switch limit := g.rng("limit", 8); {
	case g.hasLargeValues:
		put := kv.PutRequest{Key: "large", Value: strings.Repeat("v", kv.MaxRequestBytes+1)}
		excess := len(kv.AppendRequest(nil, put)) - kv.MaxRequestBytes
		// Trim the value so that the encoding has exactly the maximum size, or one byte more.
		put.Value = put.Value[excess-g.rng("beyond", 2):]
		return put
	case limit == 0:
		for range n {
			r.Compare = append(r.Compare, kv.Compare{Key: "a", Operator: kv.NotEqual, Number: -1})
		}
	case limit == 1: // a nested transaction gets what its parent leaves
		var inner kv.TxnRequest
		for range n - 1 {
			inner.Failure = append(inner.Failure, kv.Get("a"))
		}
		r.Success = []kv.Request{inner}
	case limit == 2:
		// Nest n transactions, each of which uses up one operation.
		r.Success = []kv.Request{g.put()}
		for range n - 1 {
			r = kv.TxnRequest{Success: []kv.Request{r}}
		}
	default: // the last put may repeat a key
		n = g.rng.Pick("puts", n, 2+g.rng("puts", 40), 2+g.rng("puts", 40), 2+g.rng("puts", 4))
		for i := range n - 1 {
			r.Success = append(r.Success, kv.PutRequest{Key: numberedKey(i)})
		}
		r.Success = append(r.Success, kv.PutRequest{Key: numberedKey(g.rng("last", 2*n))})
	}
	return r
}

func (g *Generator) leaseRequest() kv.Request {
	if len(g.granted) > 0 && !g.rng.OneInThree("grant") {
		return g.LeaseUse(g.leaseID())
	}

	// IDs from -2 to 5 collide often. They include negative ones, and 0, which asks for any.
	r := kv.LeaseGrantRequest{ID: kv.LeaseID(g.rng("lease", 8) - 2), TTL: g.rng.Pick[kv.TTL]("ttl", 1, 1, 2, 5)}
	if g.sometimes("extreme") {
		r.TTL = g.rng.Pick("ttl", 0, -1, kv.MaxTTL, kv.MaxTTL+1)
	}
	g.granted = append(g.granted, r.ID)
	return r
}

// LeaseUse returns a request that depends on whether a lease exists.
func (g *Generator) LeaseUse(id kv.LeaseID) kv.Request {
	return g.rng.Pick[kv.Request]("use",
		kv.LeaseKeepAliveRequest{ID: id}, kv.LeaseKeepAliveRequest{ID: id}, kv.LeaseRevokeRequest{ID: id},
		kv.LeaseTimeToLiveRequest{ID: id}, kv.LeaseTimeToLiveRequest{ID: id, Keys: true}, kv.LeaseListRequest{},
		kv.PutRequest{Key: g.key(), Lease: id},
	)
}

func (g *Generator) alarm() kv.Request {
	return kv.AlarmRequest{
		Action: g.rng.Pick("action", kv.ListAlarms, kv.RaiseAlarm, kv.DisarmAlarm, kv.DisarmAlarm),
		Member: uint64(1 + g.rng("member", 2)), Alarm: kv.Alarm(g.rng("alarm", 3)),
	}
}

func (g *Generator) command() kv.Request {
	return kv.CommandRequest{Command: g.value(), Query: g.rng.CoinFlip("query")}
}
