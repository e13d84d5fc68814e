package trace

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// FailedCompare is a transaction's comparison that was false, together with what the store actually held.
type FailedCompare struct {
	kv.Compare
	// Found is the key-value pair that was compared, or nil if the key did not exist.
	Found *kv.KeyValue
}

// FailedCompares returns the comparisons that made a transaction fail, with the values that store had at the time.
// It skips comparisons of ranges and of compacted revisions.
func FailedCompares(store *mvcc.Store, txn kv.TxnRequest, response kv.TxnResponse) []FailedCompare {
	// If the else branch wrote, the comparisons saw the revision before that of the response.
	before := response.Revision
	if kv.Wrote(response) {
		before--
	}
	if before < 1 {
		return nil
	}

	var list []FailedCompare
	for _, c := range txn.Compare {
		r, err := store.Range(kv.RangeRequest{Span: kv.Span{Key: c.Key}, Revision: before})
		if err != nil || c.End != "" {
			continue
		}

		u := FailedCompare{Compare: c}
		var pair kv.KeyValue
		if len(r.KVs) > 0 {
			pair, u.Found = r.KVs[0], &r.KVs[0]
		}
		if !c.Holds(pair) {
			list = append(list, u)
		}
	}
	return list
}

// holdsNumerically reports whether a < or > comparison of values would be true if the values were compared as
// integers instead of as bytes.
func (u *FailedCompare) holdsNumerically() bool {
	found, err1 := strconv.ParseInt(u.Found.Value, 10, 64)
	expected, err2 := strconv.ParseInt(u.Value, 10, 64)
	return err1 == nil && err2 == nil &&
		((u.Operator == kv.Less && found < expected) || (u.Operator == kv.Greater && found > expected))
}

// confusableTargets lists the fields of a key that users mix up in transaction comparisons, for "did you mean" hints.
var confusableTargets = []struct {
	target kv.Target
	name   string
}{{kv.TargetMod, "mod revision"}, {kv.TargetVersion, "version"}, {kv.TargetCreate, "create revision"}}

// String explains why the comparison failed: it gives the key's actual state, and points out likely mistakes.
func (u FailedCompare) String() string {
	// Format the left-hand side, such as mod(k), by cutting the rest off a comparison.
	operand := kv.Compare{Key: u.Key, Target: u.Target}.String()
	operand = operand[:strings.LastIndex(operand, "=")]

	switch {
	case u.Found == nil && u.Target == kv.TargetValue:
		return fmt.Sprintf("%s does not exist, and no comparison with its value holds: use create=0 to test for that",
			kv.Span{Key: u.Key})
	case u.Found == nil:
		return fmt.Sprintf("%s does not exist: its %v is 0", kv.Span{Key: u.Key}, u.Target)
	case u.Target == kv.TargetValue && u.holdsNumerically():
		return fmt.Sprintf("%s is %q: values are compared byte by byte, not as numbers", operand, u.Found.Value)
	case u.Target == kv.TargetValue:
		return fmt.Sprintf("%s is %q", operand, u.Found.Value)
	case u.Target == kv.TargetLease:
		return fmt.Sprintf("%s is %v", operand, u.Found.Lease)
	}

	text := fmt.Sprintf("%s is %d", operand, u.Target.Number(*u.Found))
	if u.Target == kv.TargetCreate && u.Operator == kv.Equal && u.Number == 0 {
		return text + ": the key exists"
	}

	for _, n := range confusableTargets {
		otherFits := n.target != u.Target && n.target.Number(*u.Found) == u.Number
		if otherFits && u.Operator == kv.Equal && u.expectsImpossibleValue() {
			return fmt.Sprintf("%s; its %s is %d: did you mean %v=%d?", text, n.name, u.Number, n.target, u.Number)
		}
	}
	return text
}

// expectsImpossibleValue reports whether the comparison expected a version or revision that the key has never had. That
// suggests that the user compared the wrong field, rather than losing a race with another writer.
func (u *FailedCompare) expectsImpossibleValue() bool {
	if u.Target == kv.TargetMod {
		// No mod revision of a key is below its create revision.
		return u.Number < kv.TargetCreate.Number(*u.Found)
	}
	return u.Number > u.Target.Number(*u.Found)
}

// FailureReason explains e.FailedCompares on one line, such as `mod(k) is 4`. It returns "" if there are none.
func (e *Event) FailureReason() string {
	reasons := make([]string, len(e.FailedCompares))
	for i, u := range e.FailedCompares {
		reasons[i] = u.String()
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
		return fmt.Sprintf(" (two arguments are a range, from %v up to, not including, %v: there is nothing in it)",
			from, to)
	}
	return fmt.Sprintf(" (two arguments are a range, from %v up to, not including, %v; two keys are two commands)",
		from, to)
}
