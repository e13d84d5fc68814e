package hazard

import (
	"slices"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
)

// claim is a key that stands for a lock, or for a place in a lock's queue.
type claim struct {
	// The embedded change created the key, and loss deleted it. loss is nil if the key still exists.
	*change
	loss *change
	// lock is the key, or the prefix of its queue. successors holds the later claims on the same lock.
	lock       kv.Span
	successors []*claim
	// held is when the key became the oldest of its lock, or never.
	held moment
	// acquisition holds the call that created the key, its retries, and the reads with which a recipe waited.
	acquisition []*call
	// givenUp is when the client began to release the key or to acquire another, or never.
	givenUp moment
}

// maxLookahead limits how many of a client's calls a rule searches for a related one, which bounds its time.
const maxLookahead = 500

// followingCalls returns the first calls that the client of c sent after c had returned.
func (c *call) followingCalls() []*call {
	return lists.First(c.client.callsAfter(c.returned), maxLookahead)
}

func isClaim(body any, e kv.Event) bool {
	if e.Kind != kv.EventPut || e.KV.Version != 1 || e.KV.Lease == 0 {
		return false
	}
	return slices.ContainsFunc(comparesOf(body), func(c kv.Compare) bool { return c.Span().Contains(e.KV.Key) })
}

func hasClaim(fact steps.Fact) bool {
	f, ok := fact.What.(steps.Applied)
	return ok && slices.ContainsFunc(f.Events, func(e kv.Event) bool { return isClaim(f.Body, e) })
}

func (h *history) indexClaims() {
	byLock := map[kv.Span][]*claim{}
	// vacated is when the last of a lock's claims so far ends.
	vacated := map[kv.Span]moment{}
	for _, x := range h.changes {
		if x.by == nil || !isClaim(x.by.Body, x.Event) {
			continue
		}
		owner := x.by.client
		if owner.index == nil {
			owner.index = newClaimIndex(owner)
		}

		c := newClaim(x)
		if held := max(c.at, vacated[c.lock]); held < c.lost() {
			c.held = held
		}
		vacated[c.lock] = max(vacated[c.lock], c.lost())
		byLock[c.lock] = append(byLock[c.lock], c)
		h.claims = append(h.claims, c)
		owner.claims = append(owner.claims, c)
		owner.index.claims[x.by.Goroutine] = append(owner.index.claims[x.by.Goroutine], c)
	}

	for _, list := range byLock {
		for i, c := range list {
			c.successors = list[i+1:]
		}
	}
}

// claimIndex holds the calls of one client that can continue or end a claim. Without it, each claim that's never
// released would have to search all later calls.
type claimIndex struct {
	// claims holds the claims of each goroutine.
	claims map[int][]*claim
	// acquisitions holds the attempts to create a claim, and the calls of recipes.
	acquisitions map[sendingLine][]*call
	revocations  map[kv.LeaseID][]*call
	// These hold the calls that delete a key, that name it, and that have read it successfully.
	deletions, mentions, reads callIndex
}

// sendingLine is a line of the program in one goroutine.
type sendingLine struct {
	goroutine int
	source    string
}

func (c *call) sendingLine() sendingLine { return sendingLine{c.Goroutine, c.Source} }

func newClaimIndex(x *client) *claimIndex {
	index := &claimIndex{
		claims:       map[int][]*claim{},
		acquisitions: map[sendingLine][]*call{},
		revocations:  map[kv.LeaseID][]*call{},
		deletions:    newCallIndex(x.calls, (*call).deletedSpans),
		mentions:     newCallIndex(x.calls, (*call).namedSpans),
		reads:        newCallIndex(x.calls, (*call).seenSpans),
	}
	for _, c := range x.calls {
		if c.Recipe != "" || c.attemptsClaim() {
			index.acquisitions[c.sendingLine()] = append(index.acquisitions[c.sendingLine()], c)
		}
		if r, ok := c.Body.(kv.LeaseRevokeRequest); ok {
			index.revocations[r.ID] = append(index.revocations[r.ID], c)
		}
	}
	return index
}

func newClaim(x *change) *claim {
	c := &claim{change: x, loss: x, held: never, givenUp: never, acquisition: []*call{x.by}}
	for c.loss != nil && c.loss.isPut() {
		c.loss = c.loss.next
	}

	index := x.by.client.index
	release := earlier(index.deletions.firstAfter(x.key(), x.by.sent), c.revocationAfter(x.by.sent))
	if release != nil {
		c.givenUp = release.sent
	}

	for _, next := range sentAfter(index.acquisitions[x.by.sendingLine()], x.by.sent) {
		isForAnotherKey := next.attemptsClaim() && (next.sent > c.lost() || !next.names(x.key()))
		if isForAnotherKey || next.sent >= c.givenUp {
			c.givenUp = min(c.givenUp, next.sent)
			break
		}
		c.acquisition = append(c.acquisition, next)
	}
	c.lock = c.findLock()
	return c
}

// revocationAfter returns the client's first attempt after m to revoke the lease of c, or nil.
func (c *claim) revocationAfter(m moment) *call {
	return firstAfter(c.by.client.index.revocations[c.KV.Lease], m)
}

// attemptsClaim reports whether a transaction tries to create a claim. Without line numbers, that's all that
// distinguishes another attempt from the client's other transactions.
func (c *call) attemptsClaim() bool {
	return slices.ContainsFunc(operationsOf[kv.PutRequest](c.Body), func(put kv.PutRequest) bool {
		return put.Lease != 0 && c.reads(put.Key)
	})
}

// findLock recognizes a queue by the read that looks for older keys, which directly follows the claim.
func (c *claim) findLock() kv.Span {
	const maxCalls = 8
	calls := c.by.client.callsAfter(c.by.sent - 1)
	for _, next := range slices.Concat(c.acquisition, lists.First(calls, maxCalls)) {
		for _, read := range operationsOf[kv.RangeRequest](next.Body) {
			isByAge := read.Target == kv.SortByCreate || read.MaxCreateRevision > 0
			if isByAge && read.End != "" && read.Contains(c.key()) {
				return read.Span
			}
		}
	}
	return kv.Span{Key: c.key()}
}

func (c *claim) lost() moment {
	if c.loss == nil {
		return never
	}
	return c.loss.at
}

// isConfirmed reports whether the client learned that it had created the key.
func (c *claim) isConfirmed() bool { return slices.ContainsFunc(c.acquisition, (*call).hasSucceeded) }

// successorBefore returns the latest claim of somebody else that obtained the lock after c was lost and before m.
func (c *claim) successorBefore(m moment) (latest *claim) {
	for _, s := range c.successors {
		if s.at >= m {
			break
		}
		if s.held < m && s.held >= c.lost() && !s.by.isSameSender(c.by) && s.KV.Lease != c.KV.Lease {
			latest = s
		}
	}
	return latest
}

// claimsBehind returns the claims that a call's sender might have relied on: those that it had obtained and not yet
// given up. If the calling goroutine has none, those of the client's other goroutines count.
func claimsBehind(c *call) []*claim {
	if c.client.index == nil {
		return nil
	}
	if own := heldAt(c.client.index.claims[c.Goroutine], c.sent); own != nil {
		return own
	}
	return heldAt(c.client.claims, c.sent)
}

// heldAt returns the claims that their client had obtained at m and not yet given up.
func heldAt(claims []*claim, m moment) (held []*claim) {
	for _, c := range claims {
		if c.held <= m && m <= c.givenUp && c.isConfirmed() {
			held = append(held, c)
		}
	}
	return held
}
