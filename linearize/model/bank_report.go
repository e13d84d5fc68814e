package model

import (
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// bankEvent is a transfer or a read of all balances.
type bankEvent = linearize.Event[bankInput, sortedMap]

// explainUnconstrained says why ops would pass whatever the bank did with the transfers, or returns "".
func (b bank) explainUnconstrained(ops []bankEvent) string {
	const remedy = ": read the accounts before and after the transfers, or give their balances, as in --initial a=100"
	reads := 0
	firstCall, lastReturn := int64(math.MaxInt64), int64(math.MinInt64) // of the reads
	hasTransfer := false
	for i := range ops {
		if op := &ops[i]; op.Input.transfer {
			hasTransfer = hasTransfer || op.Outcome != linearize.Refused
		} else if op.Outcome == linearize.Completed {
			reads++
			firstCall, lastReturn = min(firstCall, op.Call), max(lastReturn, op.Return)
		}
	}

	switch {
	case reads == 0:
		return "no read shows what the transfers did: read the accounts at the end"
	case b.knowsAnyBalance():
		return ""
	case reads == 1:
		return "the only read could show any balances, because the initial ones are unknown" + remedy
	case !hasTransfer:
		return ""
	}

	for i := range ops {
		op := &ops[i]
		mayFollowRead := op.Outcome == linearize.Unknown || op.Return >= firstCall
		if op.Input.transfer && op.Outcome != linearize.Refused && mayFollowRead && op.Call <= lastReturn {
			return ""
		}
	}
	return "no transfer lies between two reads, and the initial balances are unknown" + remedy
}

// explainPass states which initial balances make order a correct history. order is nil if the checker doesn't provide
// one.
func (b bank) explainPass(ops []bankEvent, order []int) (list linearize.Assumptions) {
	first := slices.IndexFunc(order, func(i int) bool { return !ops[i].Input.transfer })
	if first < 0 {
		return nil
	}

	undone := newStateMap(ops[order[first]].Output)
	for _, i := range order[:first] {
		undone = undone.transfer(ops[i].Input.to, ops[i].Input.from, ops[i].Input.amount)
	}
	balances := undone.sorted()
	if slices.ContainsFunc(balances, func(account mapEntry) bool { return !b.isKnown(account.key) }) {
		text := "the initial balances were " + format.Shorten(balances.String()) + ", as the first read implies"
		if first > 0 {
			text += ", which leaves " + english.Count(first, "earlier transfer") + " unchecked"
		}
		list.Add("initial-balances", 0, text+"; to check them, use --initial")
	}
	return list
}
