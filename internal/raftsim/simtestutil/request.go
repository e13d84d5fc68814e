package simtestutil

import (
	"strings"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
)

// genText generates strings that stress quoting: whitespace, quotes, flags and invalid UTF-8.
func genText() *rapid.Generator[string] {
	return rapid.Custom(func(t *rapid.T) string {
		pieces := rapid.SliceOfN(rapid.SampledFrom([]string{
			"a", "B", "7", "-", "--prefix", " ", "\t", "\n", "#", `"`, "'", `\`, "|", "=", "(", ")", "ü", "\u00a0",
			"\u202e", "\xff", "\x00",
		}), 1, 5).Draw(t, "pieces")
		return strings.Join(pieces, "")
	})
}

// genSpan generates key ranges: a single key, a prefix, all keys from a start key, or an explicit range.
func genSpan() *rapid.Generator[kv.Span] {
	return rapid.Custom(func(t *rapid.T) kv.Span {
		key := genText().Draw(t, "key")
		switch rapid.IntRange(0, 3).Draw(t, "span") {
		case 0:
			return kv.Span{Key: key}
		case 1:
			return kv.Prefix(key)
		case 2:
			return kv.Span{Key: key, End: "\x00"}
		default:
			return kv.Span{Key: key, End: genText().Draw(t, "end")}
		}
	})
}

// genOperation generates put, delete and range requests with arbitrary options.
func genOperation() *rapid.Generator[kv.Request] {
	return rapid.Custom(func(t *rapid.T) kv.Request {
		number := func(label string) int64 { return rapid.Int64Range(-1, 9).Draw(t, label) }
		flag := func(label string) bool { return rapid.Bool().Draw(t, label) }
		switch rapid.IntRange(0, 2).Draw(t, "kind") {
		case 0:
			return kv.PutRequest{
				Key:         genText().Draw(t, "key"),
				Value:       rapid.OneOf(genText(), rapid.Just("")).Draw(t, "value"),
				Lease:       genLease().Draw(t, "lease"),
				PrevKV:      flag("prev"),
				IgnoreValue: flag("ignore value"),
				IgnoreLease: flag("ignore lease"),
			}
		case 1:
			return kv.DeleteRangeRequest{Span: genSpan().Draw(t, "span"), PrevKV: flag("prev")}
		default:
			return kv.RangeRequest{
				Span:              genSpan().Draw(t, "span"),
				Revision:          kv.Revision(number("revision")),
				Limit:             number("limit"),
				Order:             rapid.SampledFrom(sortOrders).Draw(t, "order"),
				Target:            rapid.SampledFrom(sortTargets).Draw(t, "target"),
				KeysOnly:          flag("keys"),
				CountOnly:         flag("count"),
				Serializable:      flag("serializable"),
				MinModRevision:    kv.Revision(number("a")),
				MaxModRevision:    kv.Revision(number("b")),
				MinCreateRevision: kv.Revision(number("c")),
				MaxCreateRevision: kv.Revision(number("d")),
			}
		}
	})
}

// genLease generates lease IDs, including 0 (no lease).
func genLease() *rapid.Generator[kv.LeaseID] {
	return rapid.Map(rapid.OneOf(rapid.Just(int64(0)), rapid.Int64()), func(n int64) kv.LeaseID {
		return kv.LeaseID(n)
	})
}

// genNonTxnRequest generates the requests that a transaction can't contain: compactions and lease requests.
func genNonTxnRequest() *rapid.Generator[kv.Request] {
	return rapid.Custom(func(t *rapid.T) kv.Request {
		id := genLease().Draw(t, "id")
		return rapid.SampledFrom([]kv.Request{
			kv.CompactRequest{Revision: kv.Revision(rapid.Int64Range(-1, 9).Draw(t, "revision"))},
			kv.LeaseGrantRequest{ID: id, TTL: kv.TTL(rapid.Int64().Draw(t, "ttl"))},
			kv.LeaseRevokeRequest{ID: id},
			kv.LeaseKeepAliveRequest{ID: id},
			kv.LeaseTimeToLiveRequest{ID: id, Keys: rapid.Bool().Draw(t, "keys")},
			kv.LeaseListRequest{},
		}).Draw(t, "lone")
	})
}

// genCompare generates transaction comparisons with arbitrary keys, targets and operators.
func genCompare() *rapid.Generator[kv.Compare] {
	return rapid.Custom(func(t *rapid.T) kv.Compare {
		c := kv.Compare{
			Target:   kv.Target(rapid.IntRange(0, 4).Draw(t, "target")),
			Operator: kv.Operator(rapid.IntRange(0, 3).Draw(t, "operator")),
		}
		keys := genSpan().Draw(t, "keys")
		c.Key, c.End = keys.Key, keys.End
		if c.Target == kv.TargetValue {
			c.Value = rapid.OneOf(genText(), rapid.Just("")).Draw(t, "value")
		} else {
			c.Number = rapid.Int64().Draw(t, "number")
		}
		return c
	})
}

// RequestGenerator generates any request that etcdctl can express, with keys and values that are hard to quote.
func RequestGenerator() *rapid.Generator[kv.Request] {
	return rapid.Custom(func(t *rapid.T) kv.Request {
		switch rapid.IntRange(0, 2).Draw(t, "kind") {
		case 0:
			return genOperation().Draw(t, "operation")
		case 1:
			return genNonTxnRequest().Draw(t, "lone")
		}
		return genTxn(3).Draw(t, "txn")
	})
}

// genTxn generates a transaction with up to depth levels of transactions in it.
func genTxn(depth int) *rapid.Generator[kv.Request] {
	op := genOperation()
	if depth > 0 {
		op = rapid.OneOf(op, genTxn(depth-1))
	}
	return rapid.Custom(func(t *rapid.T) kv.Request {
		return kv.TxnRequest{
			Compare: rapid.SliceOfN(genCompare(), 0, 2).Draw(t, "compare"),
			Success: rapid.SliceOfN(op, 0, 2).Draw(t, "then"),
			Failure: rapid.SliceOfN(op, 0, 2).Draw(t, "else"),
		}
	})
}

// All values of the flags --order and --sort-by of `etcdctl get`.
var (
	sortOrders  = []kv.SortOrder{kv.SortNone, kv.SortAscend, kv.SortDescend}
	sortTargets = []kv.SortTarget{kv.SortByKey, kv.SortByVersion, kv.SortByCreate, kv.SortByMod, kv.SortByValue}
)
