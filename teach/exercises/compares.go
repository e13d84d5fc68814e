package exercises

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// explainCompares adds to the text of a violation why a compare of a value in the learner's transaction did not do what
// it appears to. That comes first if it has decided which branch ran.
func explainCompares(step *interleave.Step, text string) string {
	response, executed := step.Response.(kv.TxnResponse)
	if !executed || step.Blank() == "" {
		return text
	}

	store := step.Before.Machine().Store()
	// appearsToSucceed is the result if values were numbers, and a missing key were empty or 0.
	appearsToSucceed := true
	surprise := ""
	remark := ""
	for _, c := range step.Request.(kv.TxnRequest).Compare {
		found, _ := store.Range(kv.RangeRequest{Span: c.Span()}) // the transaction has read the same keys
		f := c.Explain(found.KVs)
		appearsToHold, why := readNaively(f)

		appearsToSucceed = appearsToSucceed && appearsToHold
		if appearsToHold == f.Failed {
			surprise = cmp.Or(surprise, why)
		}
		remark = cmp.Or(remark, why)
	}

	switch {
	case appearsToSucceed != response.Succeeded:
		return surprise + " " + text
	case remark != "":
		return text + " " + remark
	default:
		return text
	}
}

// readNaively returns whether a compare would hold for its pair if numbers were compared as such, and a missing key
// were empty or 0. If etcd's rules differ for this pair, it also returns sentences that say how.
func readNaively(f kv.Finding) (holds bool, why string) {
	switch {
	case f.Cause == kv.Missing && f.Target == kv.TargetValue:
		return f.Holds(kv.KeyValue{Version: 1}) || f.Holds(kv.KeyValue{Version: 1, Value: "0"}),
			fmt.Sprintf("A compare of a missing key’s value is always false. `%v` did not exist. "+
				"To test for that, compare its create revision with 0.", f.Span())
	case f.Cause == kv.ByteOrder:
		order := "greater"
		if f.Pair.Value < f.Value {
			order = "less"
		}
		return f.Failed, fmt.Sprintf("Values are compared as bytes, not as numbers. So the “%s” in `%s` is %s than “%s”.",
			f.Pair.Value, f.Pair.Key, order, f.Value)
	}
	return !f.Failed, ""
}
