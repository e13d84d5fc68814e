package kvcheck

import (
	"cmp"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// placeReadSlot linearizes all operations in the read slot that starts at position from, and returns the position
// after it, or −1. Their order matters if they include compactions or lease requests. It respects real time, and
// follows the applied log if that is known.
func (rp *replayer) placeReadSlot(from int) int {
	to := rp.slotEnd(from)
	ops := slices.DeleteFunc(slices.Clone(rp.order[from:to]), func(i int32) bool { return rp.earlyRevokes[i] })
	if !slices.ContainsFunc(ops, func(i int32) bool { return spec.IsRevisionless(rp.history[i].Request) }) {
		for at := from; at < to; at++ {
			if !rp.earlyRevokes[rp.order[at]] && !rp.place(at) {
				return -1
			}
		}
		return to
	}
	until := int64(math.MaxInt64)
	if rp.firstReturn != nil {
		until = rp.firstReturn[to]
	}
	g := &slotSearch{replayer: rp, remaining: ops, bestScore: -1, nextReturn: until}
	slices.SortStableFunc(g.remaining, func(a, b int32) int {
		return cmp.Or(cmp.Compare(rp.logIndex(a), rp.logIndex(b)), cmp.Compare(rp.history[a].Call, rp.history[b].Call))
	})
	g.needed = rp.neededLeases(to)
	g.maxScore = g.maxLeaseScore(ops)
	journaling := rp.store.SetJournaling(true)
	mark := rp.store.Mark()
	g.run()
	rp.store.Undo(mark)
	rp.store.SetJournaling(journaling)
	if !journaling {
		rp.store.ClearJournal()
	}
	if g.best == nil {
		rp.recordMismatch(from, &replayMismatch{op: int(g.opToBlame(rp.order[from:to])), revision: rp.store.Revision()})
		return -1
	}
	untils := make([]int64, len(g.best))
	for k := len(g.best) - 1; k >= 0; k-- {
		until = min(until, rp.history[g.best[k]].Return)
		untils[k] = until
	}
	for k, i := range g.best {
		rp.replay(&rp.history[i], untils[k])
	}
	rp.placed = append(rp.placed, g.best...)
	rp.ambiguousLeases = rp.ambiguousLeases || g.bestScore < g.maxScore && g.ordersFound > 1 ||
		g.hasConflictingTTLs(ops)
	return to
}

// logIndex returns an operation's index in the applied log. Operations without one come last.
func (rp *replayer) logIndex(i int32) uint64 {
	if index, ok := rp.logIndices[i]; ok {
		return index
	}
	return math.MaxUint64
}

// slotSearch is a depth-first search for an order of the operations in one slot. It prefers the order that leaves
// the most leases alive, because a lease without keys can still expire later, but can't come back.
type slotSearch struct {
	*replayer
	remaining, order []int32
	// nextReturn is the earliest return among the operations after the group.
	nextReturn int64
	// best is the best order so far, and bestScore its leaseScore. No order can exceed maxScore.
	best                []int32
	bestScore, maxScore int
	// needed holds the leases that later responses show to be alive.
	needed map[kv.LeaseID]bool
	// ordersFound counts the complete orders found so far.
	ordersFound int
}

// maxSlotOrders limits the number of complete orders that a slotSearch compares.
const maxSlotOrders = 2000

// run extends the current order in all possible ways. It returns true when the search should stop.
func (g *slotSearch) run() bool {
	if len(g.remaining) == 0 {
		g.ordersFound++
		if n := g.leaseScore(); n > g.bestScore {
			g.best, g.bestScore = slices.Clone(g.order), n
		}
		return g.bestScore == g.maxScore || g.ordersFound >= maxSlotOrders
	}
	soonest := g.nextReturn
	for _, i := range g.remaining {
		soonest = min(soonest, g.history[i].Return)
	}
	for k, i := range g.remaining {
		op := &g.history[i]
		if op.Call > soonest {
			continue
		}
		if !g.Spend() {
			return true
		}
		mark, revision := g.store.Mark(), g.store.Revision()
		if !g.replay(op, soonest) || g.store.Revision() != revision {
			g.store.Undo(mark)
			continue
		}
		changed := g.store.Mark() != mark
		remaining := g.remaining
		g.remaining, g.order = slices.Delete(slices.Clone(remaining), k, k+1), append(g.order, i)
		done := g.run()
		g.remaining, g.order = remaining, g.order[:len(g.order)-1]
		g.store.Undo(mark)
		if done {
			return true
		}
		if !changed && !spec.IsRevisionless(op.Request) {
			return false // an operation that fits and changes nothing can safely come first
		}
	}
	return false
}

// maxLeaseScore returns an upper bound for the leaseScore after the operations, in any order. It counts the live leases
// and those that the operations grant or observe, because an observed lease may come from a grant with an unknown
// outcome.
func (g *slotSearch) maxLeaseScore(ops []int32) int {
	mayBeAlive, granted := map[kv.LeaseID]bool{}, map[kv.LeaseID]bool{}
	for id := range g.store.LiveLeases() {
		mayBeAlive[id] = true
	}
	for _, i := range ops {
		eachObservedLease(&g.history[i], func(id kv.LeaseID, exists bool) { mayBeAlive[id] = mayBeAlive[id] || exists })
		if resp, ok := g.history[i].Response.(kv.LeaseGrantResponse); ok {
			mayBeAlive[resp.ID], granted[resp.ID] = true, true
		}
	}
	lastReturn := int64(0)
	for _, i := range ops {
		lastReturn = max(lastReturn, g.history[i].Return)
	}
	g.store.SetGrantDeadline(lastReturn)
	for _, i := range ops {
		revoke, ok := g.history[i].Request.(kv.LeaseRevokeRequest)
		if ok && !granted[revoke.ID] && !g.store.MayGrant(revoke.ID) {
			mayBeAlive[revoke.ID] = false
		}
	}
	n := 0
	//castaway:unordered a sum
	for id, exists := range mayBeAlive {
		if exists {
			n += g.leaseWeight(id)
		}
	}
	return n
}

// hasConflictingTTLs reports whether some operations grant a lease with different TTLs. The
// remaining TTL then depends on their order.
func (g *slotSearch) hasConflictingTTLs(ops []int32) bool {
	ttls := map[kv.LeaseID]kv.TTL{}
	for _, i := range ops {
		if resp, ok := g.history[i].Response.(kv.LeaseGrantResponse); ok {
			if ttl, twice := ttls[resp.ID]; twice && ttl != resp.TTL {
				return true
			}
			ttls[resp.ID] = resp.TTL
		}
	}
	return false
}

// leaseScore returns the total weight of the live leases.
func (g *slotSearch) leaseScore() int {
	n := 0
	for id := range g.store.LiveLeases() {
		n += g.leaseWeight(id)
	}
	return n
}

// leaseWeight weighs a lease. One that a later response needs outweighs all others together.
func (g *slotSearch) leaseWeight(id kv.LeaseID) int {
	if g.needed[id] {
		return len(g.history) + 1
	}
	return 1
}

// leaseLookahead is the number of later responses that neededLeases examines.
const leaseLookahead = 256

// neededLeases returns the leases that must be alive at a position in the order, according to the next response that
// mentions each.
func (rp *replayer) neededLeases(from int) map[kv.LeaseID]bool {
	first := map[kv.LeaseID]bool{}
	for _, i := range rp.order[from:min(len(rp.order), from+leaseLookahead)] {
		eachObservedLease(&rp.history[i], func(id kv.LeaseID, exists bool) {
			if _, ok := first[id]; !ok && id != 0 {
				first[id] = exists
			}
		})
	}
	return first
}

// eachObservedLease visits the leases that a response proves to have been alive, or not, just before its operation took
// effect.
func eachObservedLease(op *linearize.Operation, visit func(id kv.LeaseID, exists bool)) {
	switch resp := op.Response.(type) {
	case kv.LeaseGrantResponse:
		visit(resp.ID, false)
	case kv.LeaseRevokeResponse:
		visit(op.Request.(kv.LeaseRevokeRequest).ID, true)
	case kv.LeaseKeepAliveResponse:
		visit(resp.ID, resp.TTL > 0)
	case kv.LeaseTimeToLiveResponse:
		visit(resp.ID, resp.Exists())
	case kv.LeaseListResponse:
		for _, id := range resp.Leases {
			visit(id, true)
		}
	default:
		spec.EachPut(op.Request, op.Response, func(put kv.PutRequest) { visit(put.Lease, true) })
	}
}

// opToBlame returns the operation to report when a slot has no valid order: the first one that can't start an order, or
// else the first of all.
func (g *slotSearch) opToBlame(all []int32) int32 {
	journaling := g.store.SetJournaling(true)
	defer g.store.SetJournaling(journaling)
	for _, i := range all {
		mark := g.store.Mark()
		ok := g.replay(&g.history[i], g.history[i].Return)
		g.store.Undo(mark)
		if !ok {
			return i
		}
	}
	return all[0]
}
