package kvcheck

import (
	"fmt"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/place"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
	"github.com/castaway-kv/castaway/linearize/internal/ties"
)

// findTies returns the checked operations that were called at the time when their client's previous one returned.
func findTies(h linearize.History) ties.Predecessors {
	return ties.Find(len(h), func(i int) (ties.Op, bool) {
		op := &h[i]
		return place.Of(op), op.Outcome != linearize.Refused && !spec.IsSerializable(op.Request)
	})
}

// enforceTies withdraws a pass whose order swaps two operations of one client, which the replay allows if their times
// are equal. The history is a violation if the revisions force that swap, and otherwise it's left to porcupine.
func (c *checker) enforceTies() {
	v := &c.verdict
	if v.Result != linearize.Linearizable {
		return
	}
	predecessors := findTies(c.history)
	if predecessors.Allow(v.Order) {
		return
	}

	for _, i := range c.order {
		if before, ok := predecessors[i]; ok && slotOf(&c.history[i]) < slotOf(&c.history[before]) {
			found := violation{linearize.RuleRealTime, []int{before, i}, fmt.Sprintf(
				"%s came after %s of the same client, but their revisions are in the opposite order",
				c.describe(i), c.describe(before))}
			found.report(v)
			return
		}
	}
	c.swapsTies = true
	v.Result = linearize.Undecided
	v.Reason = "the order that was found swaps operations of one client that have equal times: use a finer clock"
}
