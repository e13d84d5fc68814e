package exercises

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/figure"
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
		holds := figure.Compare(store, c, nil).Holds
		appearsToHold, why := holds, ""
		if c.Target == kv.TargetValue {
			found, _ := store.Range(kv.RangeRequest{Span: c.Span()}) // the transaction has read the same keys
			appearsToHold, why = readAsNumbers(c, found.KVs)
		}

		appearsToSucceed = appearsToSucceed && appearsToHold
		if appearsToHold != holds {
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

// readAsNumbers returns whether a compare of values would hold for the pairs if numbers were compared as such, and a
// missing key were empty or 0. If etcd's rules differ for these pairs, it also returns sentences that say how.
func readAsNumbers(c kv.Compare, pairs []kv.KeyValue) (holds bool, why string) {
	if len(pairs) == 0 {
		asEmpty, asZero := compareNumbers("", c.Value), compareNumbers("0", c.Value)
		return satisfies(c.Operator, asEmpty) || satisfies(c.Operator, asZero),
			fmt.Sprintf("A compare of a missing key’s value is always false. `%v` did not exist. "+
				"To test for that, compare its create revision with 0.", c.Span())
	}

	holds = true
	for _, pair := range pairs {
		asNumbers, asBytes := compareNumbers(pair.Value, c.Value), cmp.Compare(pair.Value, c.Value)
		if satisfies(c.Operator, asNumbers) != satisfies(c.Operator, asBytes) {
			why = fmt.Sprintf("Values are compared as bytes, not as numbers. So the “%s” in `%s` is %s than “%s”.",
				pair.Value, pair.Key, map[int]string{-1: "less", 1: "greater"}[asBytes], c.Value)
		}
		holds = holds && satisfies(c.Operator, asNumbers)
	}
	return holds, why
}

// compareNumbers is like cmp.Compare, but orders two integers by their size.
func compareNumbers(a, b string) int {
	x, errA := strconv.ParseInt(a, 10, 64)
	y, errB := strconv.ParseInt(b, 10, 64)
	if errA != nil || errB != nil {
		return cmp.Compare(a, b)
	}
	return cmp.Compare(x, y)
}

// satisfies reports whether an operator holds for a result of cmp.Compare.
func satisfies(o kv.Operator, order int) bool {
	return (o == kv.Equal && order == 0) || (o == kv.NotEqual && order != 0) ||
		(o == kv.Less && order < 0) || (o == kv.Greater && order > 0)
}
