package mvcc

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
)

// leaseSet implements Leases with a fixed list.
type leaseSet []kv.LeaseID

func (g leaseSet) Granted(id kv.LeaseID) bool { return slices.Contains(g, id) }

var someLeases = leaseSet{7, -8}

var (
	someKey   = rapid.SampledFrom([]string{"a", "b", "b\x00", "ba", "c", "\xff", "\xff\xff"})
	someEnd   = rapid.SampledFrom([]string{"", "", "\x00", "b", "c", "d"})
	someValue = rapid.SampledFrom([]string{"", "0", "1", "2"})
	someLease = rapid.SampledFrom([]kv.LeaseID{0, 0, 0, 7, -8, 9})
	someSpan  = rapid.Custom(func(t *rapid.T) kv.Span {
		return kv.Span{Key: someKey.Draw(t, "key"), End: someEnd.Draw(t, "end")}
	})
	someCompare = rapid.Custom(func(t *rapid.T) kv.Compare {
		return kv.Compare{
			Key:      someKey.Draw(t, "key"),
			End:      someEnd.Draw(t, "end"),
			Target:   kv.Target(rapid.IntRange(0, 5).Draw(t, "target")),
			Operator: rapid.SampledFrom([]kv.Operator{kv.Equal, kv.Greater, kv.Less, kv.NotEqual, 9}).Draw(t, "operator"),
			Number:   rapid.Int64Range(-8, 8).Draw(t, "number"),
			Value:    someValue.Draw(t, "value"),
		}
	})
	rarely = rapid.Map(rapid.IntRange(0, 5), func(n int) bool { return n == 5 })
)

func someRange(t *rapid.T) kv.Request {
	r := kv.RangeRequest{
		Span: someSpan.Draw(t, "span"), Limit: rapid.Int64Range(-1, 3).Draw(t, "limit"),
		Order: kv.SortOrder(rapid.IntRange(0, 2).Draw(t, "order")), Target: kv.SortTarget(rapid.IntRange(0, 4).Draw(t, "target")),
		KeysOnly: rarely.Draw(t, "keys only"), CountOnly: rarely.Draw(t, "count only"),
	}
	if rapid.Bool().Draw(t, "explicit") {
		r.Revision = kv.Revision(rapid.Int64Range(-2, 12).Draw(t, "revision"))
	}

	for _, bound := range []*kv.Revision{&r.MinModRevision, &r.MaxModRevision, &r.MinCreateRevision, &r.MaxCreateRevision} {
		if rarely.Draw(t, "bounded") {
			*bound = kv.Revision(rapid.Int64Range(-1, 12).Draw(t, "bound"))
		}
	}
	return r
}

func somePut(t *rapid.T) kv.Request {
	return kv.PutRequest{
		Key: someKey.Draw(t, "key"), Value: someValue.Draw(t, "value"), Lease: someLease.Draw(t, "lease"),
		PrevKV: rapid.Bool().Draw(t, "prev"), IgnoreValue: rarely.Draw(t, "ignore value"), IgnoreLease: rarely.Draw(t, "ignore lease"),
	}
}

// someRequest generates requests over few keys, with transactions up to depth deep;
// some of them are invalid.
func someRequest(depth int) *rapid.Generator[kv.Request] {
	return rapid.Custom(func(t *rapid.T) kv.Request {
		switch rapid.IntRange(0, 6+3*depth).Draw(t, "kind") {
		case 0, 1, 2:
			return somePut(t)
		case 3:
			return kv.DeleteRangeRequest{Span: someSpan.Draw(t, "span"), PrevKV: rapid.Bool().Draw(t, "prev")}
		case 4, 5:
			return someRange(t)
		case 6:
			return kv.CompactRequest{Revision: kv.Revision(rapid.Int64Range(-1, 12).Draw(t, "revision"))}
		default:
			ops := rapid.SliceOfN(someRequest(depth-1), 0, 4)
			return kv.TxnRequest{
				Compare: rapid.SliceOfN(someCompare, 0, 2).Draw(t, "compare"),
				Success: ops.Draw(t, "success"),
				Failure: ops.Draw(t, "failure"),
			}
		}
	})
}
