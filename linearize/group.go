package linearize

import (
	"cmp"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// group linearizes all operations in the read slot that starts at position from, and returns the position after it,
// or −1. Their order matters if they include compactions or lease requests. It respects real time, and follows the
// applied log if that is known.
func (w *witness) group(from int) int {
	to := w.end(from)
	ops := slices.DeleteFunc(slices.Clone(w.order[from:to]), func(i int32) bool { return w.early[i] })
	if !slices.ContainsFunc(ops, func(i int32) bool { return silent(w.history[i].Request) }) {
		for at := from; at < to; at++ {
			if !w.early[w.order[at]] && !w.place(at) {
				return -1
			}
		}
		return to
	}
	until := int64(math.MaxInt64)
	if w.firstReturn != nil {
		until = w.firstReturn[to]
	}
	g := &groupSearch{witness: w, left: ops, most: -1, after: until}
	slices.SortStableFunc(g.left, func(a, b int32) int {
		return cmp.Or(cmp.Compare(w.index(a), w.index(b)), cmp.Compare(w.history[a].Call, w.history[b].Call))
	})
	g.need = w.needed(to)
	g.bound = g.mostLeft(ops)
	journaling := w.store.journaling
	w.store.journaling = true
	mark := w.store.mark()
	g.run()
	w.store.undo(mark)
	w.store.journaling = journaling
	if !journaling {
		w.store.journal = w.store.journal[:0]
	}
	if g.best == nil {
		w.note(from, &stuck{op: int(g.blamed(w.order[from:to])), revision: w.store.revision})
		return -1
	}
	untils := make([]int64, len(g.best))
	for k := len(g.best) - 1; k >= 0; k-- {
		until = min(until, w.history[g.best[k]].Return)
		untils[k] = until
	}
	for k, i := range g.best {
		w.replay(&w.history[i], untils[k])
	}
	w.placed = append(w.placed, g.best...)
	w.doubt = w.doubt || g.most < g.bound && g.tries > 1 || g.grantedTwice(ops)
	return to
}

// index returns an operation's index in the applied log. Operations without one come last.
func (w *witness) index(i int32) uint64 {
	if index, ok := w.indices[i]; ok {
		return index
	}
	return math.MaxUint64
}

// groupSearch is a depth-first search for an order of the operations in one slot. It prefers the order that leaves
// the most leases alive, because a lease without keys can still expire later, but can't come back.
type groupSearch struct {
	*witness
	left, order []int32
	// after is the earliest return among the operations after the group.
	after int64
	// best is the best order so far, and bestScore its leaseScore. No order can exceed maxScore.
	best        []int32
	most, bound int
	// need holds the leases that later responses show to be alive.
	need map[kv.LeaseID]bool
	// tries counts the complete orders found so far.
	tries int
}

// groupTries limits the number of complete orders that a slotSearch compares.
const groupTries = 2000

// run extends the current order in all possible ways. It returns true when the search should stop.
func (g *groupSearch) run() bool {
	if len(g.left) == 0 {
		g.tries++
		if n := g.leasesLeft(); n > g.most {
			g.best, g.most = slices.Clone(g.order), n
		}
		return g.most == g.bound || g.tries >= groupTries
	}
	soonest := g.after
	for _, i := range g.left {
		soonest = min(soonest, g.history[i].Return)
	}
	for k, i := range g.left {
		op := &g.history[i]
		if op.Call > soonest {
			continue
		}
		if !g.spend() {
			return true
		}
		mark, revision := g.store.mark(), g.store.revision
		if !g.replay(op, soonest) || g.store.revision != revision {
			g.store.undo(mark)
			continue
		}
		changed := g.store.mark() != mark
		left := g.left
		g.left, g.order = slices.Delete(slices.Clone(left), k, k+1), append(g.order, i)
		done := g.run()
		g.left, g.order = left, g.order[:len(g.order)-1]
		g.store.undo(mark)
		if done {
			return true
		}
		if !changed && !silent(op.Request) {
			return false // an operation that fits and changes nothing can safely come first
		}
	}
	return false
}

// mostLeft returns an upper bound for the leaseScore after the operations, in any order. It counts the live leases
// and those that the operations grant or observe, because an observed lease may come from a grant with an unknown
// outcome.
func (g *groupSearch) mostLeft(ops []int32) int {
	most, granted := map[kv.LeaseID]bool{}, map[kv.LeaseID]bool{}
	//castaway:unordered a set
	for id, l := range g.store.leases {
		most[id] = l.state == alive
	}
	for _, i := range ops {
		eachShown(&g.history[i], func(id kv.LeaseID, there bool) { most[id] = most[id] || there })
		if resp, ok := g.history[i].Response.(kv.LeaseGrantResponse); ok {
			most[resp.ID], granted[resp.ID] = true, true
		}
	}
	g.store.until = 0
	for _, i := range ops {
		g.store.until = max(g.store.until, g.history[i].Return)
	}
	for _, i := range ops {
		revoke, ok := g.history[i].Request.(kv.LeaseRevokeRequest)
		if ok && !granted[revoke.ID] && !g.store.mayGrant(revoke.ID) {
			most[revoke.ID] = false
		}
	}
	n := 0
	//castaway:unordered a sum
	for id, there := range most {
		if there {
			n += g.worth(id)
		}
	}
	return n
}

// grantedTwice reports whether some operations grant a lease with different TTLs. The
// remaining TTL then depends on their order.
func (g *groupSearch) grantedTwice(ops []int32) bool {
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

// leasesLeft returns the total weight of the live leases.
func (g *groupSearch) leasesLeft() int {
	n := 0
	//castaway:unordered a sum
	for id, l := range g.store.leases {
		if l.state == alive {
			n += g.worth(id)
		}
	}
	return n
}

// worth weighs a lease. One that a later response needs outweighs all others together.
func (g *groupSearch) worth(id kv.LeaseID) int {
	if g.need[id] {
		return len(g.history) + 1
	}
	return 1
}

// needAhead is the number of later responses that neededLeases examines.
const needAhead = 256

// needed returns the leases that must be alive at a position in the order, according to the next response that
// mentions each.
func (w *witness) needed(from int) map[kv.LeaseID]bool {
	first := map[kv.LeaseID]bool{}
	for _, i := range w.order[from:min(len(w.order), from+needAhead)] {
		eachShown(&w.history[i], func(id kv.LeaseID, there bool) {
			if _, ok := first[id]; !ok && id != 0 {
				first[id] = there
			}
		})
	}
	return first
}

// eachShown visits the leases that a response proves to have been alive, or not, just before its operation took
// effect.
func eachShown(op *Operation, show func(id kv.LeaseID, there bool)) {
	switch resp := op.Response.(type) {
	case kv.LeaseGrantResponse:
		show(resp.ID, false)
	case kv.LeaseRevokeResponse:
		show(op.Request.(kv.LeaseRevokeRequest).ID, true)
	case kv.LeaseKeepAliveResponse:
		show(resp.ID, resp.TTL > 0)
	case kv.LeaseTimeToLiveResponse:
		show(resp.ID, resp.Exists())
	case kv.LeaseListResponse:
		for _, id := range resp.Leases {
			show(id, true)
		}
	default:
		eachPut(op.Request, op.Response, func(put kv.PutRequest) { show(put.Lease, true) })
	}
}

// blamed returns the operation to report when a slot has no valid order: the first one that can't start an order, or
// else the first of all.
func (g *groupSearch) blamed(all []int32) int32 {
	journaling := g.store.journaling
	defer func() { g.store.journaling = journaling }()
	g.store.journaling = true
	for _, i := range all {
		mark := g.store.mark()
		ok := g.replay(&g.history[i], g.history[i].Return)
		g.store.undo(mark)
		if !ok {
			return i
		}
	}
	return all[0]
}
