package trace

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// FailedCompares returns the comparisons that made a transaction fail, with the values that store had at the time.
// It skips comparisons at compacted revisions.
func FailedCompares(store *mvcc.Store, txn kv.TxnRequest, response kv.TxnResponse) []kv.Finding {
	return slices.DeleteFunc(Findings(store, txn, response), func(f kv.Finding) bool { return !f.Failed })
}

// Findings is like [FailedCompares], but also returns the comparisons that held.
func Findings(store *mvcc.Store, txn kv.TxnRequest, response kv.TxnResponse) []kv.Finding {
	// If the transaction wrote, the comparisons saw the revision before that of the response.
	before := response.Revision
	if kv.Wrote(response) {
		before--
	}
	if before < 1 {
		return nil
	}

	var list []kv.Finding
	for _, c := range txn.Compare {
		if r, err := store.Range(kv.RangeRequest{Span: c.Span(), Revision: before}); err == nil {
			list = append(list, c.Explain(r.KVs))
		}
	}
	return list
}

// formatFailure says why a comparison failed: it gives the key's actual state, and points out likely mistakes.
func formatFailure(f *kv.Finding) string {
	key := kv.Span{Key: f.Pair.Key}.String()
	actual := fmt.Sprint(f.Target.Number(f.Pair))
	if f.Target == kv.TargetValue {
		actual = strconv.Quote(f.Pair.Value)
	}
	if f.Target == kv.TargetLease {
		actual = f.Pair.Lease.String()
	}
	text := fmt.Sprintf("%v(%s) is %s", f.Target, key, actual)

	switch {
	case f.Cause == kv.Missing && f.End != "":
		return "the range has no keys"
	case f.Cause == kv.Missing && f.Target == kv.TargetValue:
		return key + " does not exist, so every comparison with its value fails: use create=0 to test for that"
	case f.Cause == kv.Missing:
		return fmt.Sprintf("%s does not exist: its %v is 0", key, f.Target)
	case f.Cause == kv.ByteOrder:
		return text + ": values are compared byte by byte, not as numbers"
	case f.Cause == kv.WrongField:
		return fmt.Sprintf("%s; its %s is %d: did you mean %v=%[3]d?", text, f.Meant.FieldName(), f.Number, f.Meant)
	case f.Target == kv.TargetCreate && f.Operator == kv.Equal && f.Number == 0:
		return text + ": the key exists"
	}
	return text
}

// FailureReason explains e.FailedCompares on one line, such as `mod(k) is 4`. It returns "" if there are none.
func (e *Event) FailureReason() string {
	reasons := make([]string, len(e.FailedCompares))
	for i := range e.FailedCompares {
		reasons[i] = formatFailure(&e.FailedCompares[i])
	}
	return strings.Join(reasons, "; ")
}

// hint returns a note to print after the response to a request that a user typed: why a transaction failed, or that
// `get a b` denotes a range rather than two keys. It returns "" if no note applies.
func (e *Event) hint() string {
	if !e.Manual {
		return ""
	}
	if reason := e.FailureReason(); reason != "" {
		return " (" + reason + ")"
	}

	span := kv.Span{}
	switch r := e.Request.(type) {
	case kv.RangeRequest:
		span = r.Span
	case kv.DeleteRangeRequest:
		span = r.Span
	}

	// An End of "\x00" means all keys from Key on.
	hasEnd := span.End != "" && span.End != "\x00"
	usesPrefixFlag := span == kv.Prefix(span.Key) && !e.Ranged
	if !hasEnd || usesPrefixFlag {
		return ""
	}

	from, to := kv.Span{Key: span.Key}, kv.Span{Key: span.End}
	if span.End <= span.Key {
		return fmt.Sprintf(" (two arguments are a range, from %v up to but not including %v: there is nothing in it)",
			from, to)
	}
	return fmt.Sprintf(" (two arguments are a range, from %v up to but not including %v; two keys are two commands)",
		from, to)
}
