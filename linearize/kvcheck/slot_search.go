package kvcheck

import (
	"cmp"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// linearizeReadSlot linearizes the operations, starting at rp.order[from], that returned the same revision without
// writing a key. If they include compactions or lease requests, it searches for a valid order. It returns the index
// after these operations, or −1 on a mismatch.
func (rp *replayer) linearizeReadSlot(from int) int {
	to := rp.slotEnd(from)
	// Skip the lease revokes that were already replayed as the write of this revision.
	ops := lists.Without(rp.order[from:to], func(i int) bool { return rp.earlyRevokes[i] })
	if !slices.ContainsFunc(ops, func(i int) bool { return spec.IsRevisionless(rp.history[i].Request) }) {
		for at := from; at < to; at++ {
			if !rp.earlyRevokes[rp.order[at]] && !rp.linearizeOp(at) {
				return -1
			}
		}
		return to
	}

	g := &slotSearch{replayer: rp, remaining: ops, bestScore: math.MinInt64}
	rp.sortByLikelyOrder(g.remaining)
	g.deadlines = rp.deadlinesOf(g.remaining, rp.firstReturn[to])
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
		rp.recordMismatch(from, replayMismatch{op: g.opToBlame(rp.order[from:to])})
		return -1
	}

	deadlines := rp.deadlinesOf(g.best, rp.firstReturn[to])
	for k, i := range g.best {
		rp.replay(&rp.history[i], deadlines[k])
	}
	rp.linearized = append(rp.linearized, g.best...)

	// If another order might have suited later responses better, a later mismatch does not prove a violation.
	mayNotBeBest := g.bestScore < g.maxScore && g.ordersFound > 1
	rp.ambiguousLeases = rp.ambiguousLeases || mayNotBeBest || g.hasConflictingTTLs(ops)
	return to
}

// sortByLikelyOrder sorts ops (history indices) into the order that slotSearch tries first: that of the applied log,
// as far as it is known, and otherwise that of the calls.
//
// The exception is a grant whose lease a concurrent read did not find, which moves behind the reads. The opposite order
// is valid too, but implies that the lease expired at once. The search may never correct that, because it varies the
// end of the order first, and seven concurrent operations already have more than maxSlotOrders orders.
func (rp *replayer) sortByLikelyOrder(ops []int) {
	misses := lists.Filter(ops, func(i int) bool { return mayMissLease(rp.history[i].Response) })

	// missedBy counts the concurrent reads that missed each grant. The more there are, the later it took effect.
	missedBy := map[int]int{}
	for _, i := range ops {
		grant := &rp.history[i]
		granted, ok := grant.Response.(kv.LeaseGrantResponse)
		if !ok {
			continue
		}

		for _, j := range misses {
			read := &rp.history[j]
			concurrent := read.Call <= grant.Return && grant.Call <= read.Return
			if concurrent && reportsLeaseAbsent(read.Response, granted.ID) {
				missedBy[i]++
			}
		}
	}

	slices.SortStableFunc(ops, func(a, b int) int {
		return cmp.Or(
			cmp.Compare(missedBy[a], missedBy[b]),
			cmp.Compare(rp.logIndex(a), rp.logIndex(b)),
			cmp.Compare(rp.history[a].Call, rp.history[b].Call),
		)
	})
}

// mayMissLease reports whether reportsLeaseAbsent is true for resp and any lease.
func mayMissLease(resp kv.Response) bool {
	switch resp := resp.(type) {
	case kv.LeaseKeepAliveResponse:
		return reportsLeaseAbsent(resp, resp.ID)
	case kv.LeaseTimeToLiveResponse:
		return reportsLeaseAbsent(resp, resp.ID)
	case kv.LeaseListResponse:
		return true
	}
	return false
}

// reportsLeaseAbsent reports whether resp says that lease id does not exist.
func reportsLeaseAbsent(resp kv.Response, id kv.LeaseID) bool {
	switch resp := resp.(type) {
	case kv.LeaseKeepAliveResponse:
		return resp.ID == id && resp.TTL <= 0
	case kv.LeaseTimeToLiveResponse:
		return resp.ID == id && !resp.Exists()
	case kv.LeaseListResponse:
		return !slices.Contains(resp.Leases, id)
	}
	return false
}

// logIndex returns the Raft log index of operation i or, if that is unknown, MaxUint64, so that i sorts last.
func (rp *replayer) logIndex(i int) uint64 {
	if index, ok := rp.logIndices[i]; ok {
		return index
	}
	return math.MaxUint64
}

// slotSearch is a depth-first search for an order of the reads, compactions and lease requests at one revision. It
// prefers the order that leaves the most leases alive, because a lease can still expire later, but can't come back.
// It is better still to leave a timed-out grant unused, because that can create its lease whenever it is needed.
type slotSearch struct {
	*replayer
	remaining, order []int
	// deadlines is the result of deadlinesOf for remaining.
	deadlines []int64
	// best is the best valid order of operations found so far. Orders are ranked by the leases that they leave alive,
	// because later responses may need those leases.
	best []int
	// bestScore is the highest leaseScore that any order of operations has reached so far. The search can stop when
	// bestScore reaches its upper bound, maxScore.
	bestScore, maxScore int64
	// needed holds the leases that later responses show to be alive.
	needed map[kv.LeaseID]bool
	// ordersFound counts the valid orders of operations found so far, to bound the search.
	ordersFound int
}

// maxSlotOrders limits how many valid orders of the lease requests, compactions and reads at one revision are
// compared.
const maxSlotOrders = 2000

// run recursively appends g.remaining to g.order in every valid order, and updates g.best. It returns true when the
// search should stop, because an optimal order was found or a limit was reached.
func (g *slotSearch) run() bool {
	if len(g.remaining) == 0 {
		g.ordersFound++
		if n := g.leaseScore(); n > g.bestScore {
			g.best = slices.Clone(g.order)
			g.bestScore = n
		}
		return g.bestScore == g.maxScore || g.ordersFound >= maxSlotOrders
	}

	// An operation can come next only if it was called by the earliest return of those that must follow.
	soonest := g.deadlines[0]
	for k, i := range g.remaining {
		op := &g.history[i]
		if op.Call > soonest {
			continue
		}
		if !g.Spend() {
			return true
		}

		mark := g.store.Mark()
		revision := g.store.Revision()
		// All these operations share one revision, so a revoke that deletes keys does not fit here.
		if !g.replay(op, soonest) || g.store.Revision() != revision {
			g.store.Undo(mark)
			continue
		}

		changed := g.store.Mark() != mark
		done := g.runAfter(k)
		g.store.Undo(mark)

		if done {
			return true
		}
		if !changed && !spec.IsRevisionless(op.Request) {
			return false // a valid read can always come first, so no other order can do better
		}
	}
	return false
}

// runAfter calls run with g.remaining[k] moved to the end of g.order, and then moves it back. It touches only the
// operations up to k, which is usually 0, because a revision without writes can have very many.
func (g *slotSearch) runAfter(k int) (done bool) {
	remaining, deadlines := g.remaining, g.deadlines
	chosen := remaining[k]
	copy(remaining[1:], remaining[:k])
	g.updateDeadlines(remaining[1:k+1], deadlines[1:])
	g.remaining, g.deadlines, g.order = remaining[1:], deadlines[1:], append(g.order, chosen)

	done = g.run()

	copy(remaining, remaining[1:k+1])
	remaining[k] = chosen
	g.updateDeadlines(remaining[:k+1], deadlines)
	g.remaining, g.deadlines, g.order = remaining, deadlines, g.order[:len(g.order)-1]
	return done
}

// maxLeaseScore returns an upper bound on the leaseScore of any order of ops (history indices). An order that reaches
// it is at least as good as any other for all later responses.
func (g *slotSearch) maxLeaseScore(ops []int) int64 {
	// mayBeAlive holds only the leases that ops can change. It ignores timed-out grants that no order must use.
	mayBeAlive := map[kv.LeaseID]bool{}
	usedGrants := g.store.UsedGrants()
	granted := map[kv.LeaseID]bool{}
	for _, i := range ops {
		if resp, ok := g.history[i].Response.(kv.LeaseGrantResponse); ok {
			mayBeAlive[resp.ID] = true
			granted[resp.ID] = true
		}
	}

	// A lease that was seen alive, but neither exists nor is granted here, uses up a timed-out grant.
	for _, i := range ops {
		eachObservedLease(&g.history[i], func(id kv.LeaseID, exists bool) {
			if exists && !mayBeAlive[id] && !g.store.IsLeaseAlive(id) {
				mayBeAlive[id] = true
				usedGrants++
			}
		})
	}

	// A revoked lease ends up absent, unless one of ops can grant it again.
	for _, i := range ops {
		if revoke, ok := g.history[i].Request.(kv.LeaseRevokeRequest); ok && !granted[revoke.ID] {
			mayBeAlive[revoke.ID] = false
		}
	}

	n := g.liveWeight() - g.grantCost(usedGrants)
	//castaway:unordered the loop computes a sum, which does not depend on iteration order
	for id, exists := range mayBeAlive {
		switch isAlive := g.store.IsLeaseAlive(id); {
		case exists && !isAlive:
			n += g.leaseWeight(id)
		case !exists && isAlive:
			n -= g.leaseWeight(id)
		}
	}
	return n
}

// hasConflictingTTLs reports whether two of ops (history indices) grant the same lease with different TTLs. The
// remaining TTL then depends on their order.
func (g *slotSearch) hasConflictingTTLs(ops []int) bool {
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

// leaseScore rates the order of operations being tried by a weighted count of the leases that it leaves alive, less the
// timed-out grants that it uses up. Higher is better, because later responses may need those leases and grants.
func (g *slotSearch) leaseScore() int64 { return g.liveWeight() - g.grantCost(g.store.UsedGrants()) }

// liveWeight returns the total leaseWeight of the live leases. It visits only those in g.needed, since all others
// weigh 1.
func (g *slotSearch) liveWeight() int64 {
	n := int64(g.store.NumLiveLeases())
	//castaway:unordered the loop computes a sum, which does not depend on iteration order
	for id, isNeeded := range g.needed {
		if isNeeded && g.store.IsLeaseAlive(id) {
			n += g.leaseWeight(id) - 1
		}
	}
	return n
}

// leaseWeight returns how desirable it is to keep lease id alive. A lease that a later response shows to be alive
// outweighs all other leases together.
func (g *slotSearch) leaseWeight(id kv.LeaseID) int64 {
	if g.needed[id] {
		return int64(len(g.history)) + 1
	}
	return 1
}

// grantCost returns the penalty for using n timed-out grants. Each outweighs the lease that it creates.
func (g *slotSearch) grantCost(n int) int64 { return int64(n) * int64(len(g.history)+2) }

// leaseLookahead is the number of upcoming responses that are scanned to find out which leases must stay alive.
const leaseLookahead = 256

// neededLeases returns the leases that must be alive before rp.order[from], according to the next response that
// mentions each lease.
func (rp *replayer) neededLeases(from int) map[kv.LeaseID]bool {
	first := map[kv.LeaseID]bool{}
	for _, i := range rp.order[from:min(len(rp.order), from+leaseLookahead)] {
		eachObservedLease(&rp.history[i], func(id kv.LeaseID, exists bool) {
			// ID 0 comes from a put without a lease.
			if _, ok := first[id]; !ok && id != 0 {
				first[id] = exists
			}
		})
	}
	return first
}

// eachObservedLease calls visit for each lease whose existence or absence just before op is proven by op's response.
func eachObservedLease(op *linearize.Operation, visit func(id kv.LeaseID, exists bool)) {
	switch resp := op.Response.(type) {
	case kv.LeaseGrantResponse:
		// A grant succeeds only if the lease did not exist.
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

// opToBlame returns the operation to report when ops (history indices) have no valid order: the first whose response
// is wrong in the current state, or else ops[0].
func (g *slotSearch) opToBlame(ops []int) int {
	journaling := g.store.SetJournaling(true)
	defer g.store.SetJournaling(journaling)

	for _, i := range ops {
		mark := g.store.Mark()
		ok := g.replay(&g.history[i], g.history[i].Return)
		g.store.Undo(mark)
		if !ok {
			return i
		}
	}
	return ops[0]
}
