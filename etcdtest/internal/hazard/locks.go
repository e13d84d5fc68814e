package hazard

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
)

// siteUse says in which situations a call site has written.
type siteUse struct {
	// lastUnderLock is its latest write while the sender held a lock, or 0.
	lastUnderLock moment
	// isUnguarded is set if it has also written without any lock, which suggests that it needs none.
	isUnguarded bool
}

// findUnfencedWrites finds writes without a compare whose sender had lost its lock to somebody else.
func (h *history) findUnfencedWrites() {
	type suspect struct {
		write *change
		claim *claim
	}
	var suspects []suspect
	uses := map[string]siteUse{}
	for _, x := range h.changes {
		if !x.isBlind() {
			continue
		}

		use := uses[x.site()]
		claims := claimsBehind(x.by)
		switch {
		case len(claims) == 0:
			use.isUnguarded = true
		case slices.ContainsFunc(claims, func(c *claim) bool { return c.lost() >= x.at }):
			use.lastUnderLock = x.at
		default:
			suspects = append(suspects, suspect{x, claims[len(claims)-1]})
		}
		uses[x.site()] = use
	}

	for _, s := range suspects {
		h.judgeUnfencedWrite(s.write, s.claim, uses[s.write.site()])
	}
}

func (h *history) judgeUnfencedWrite(x *change, c *claim, use siteUse) {
	successor := c.successorBefore(x.at)
	if successor == nil {
		return
	}

	// The write conflicts if it replaces one that a later holder made.
	isByHolder := func(y *change) bool {
		return slices.ContainsFunc(c.successors, func(s *claim) bool {
			return s.by.client == y.by.client && s.at <= y.at && s.held != never && y.at <= s.lost()
		})
	}
	replaced := x.prev
	hasConflict := replaced.isWritten() && replaced.at > c.lost() && !replaced.by.isSameSender(x.by) &&
		isByHolder(replaced)
	isGuarded := use.lastUnderLock > 0 && !use.isUnguarded
	hasTakenLock := x.key() == c.key()

	f := finding{kind: unfencedWrite, site: c.site() + "\n" + x.site(), subject: x.by.client}
	switch {
	case hasConflict && x.mayRelyOnSuccessor(c):
		return
	case hasConflict && (isGuarded || hasTakenLock) && x.differsFrom(replaced):
		f.strength = alarming
	case hasConflict && !use.isUnguarded:
		f.strength = ordinary
	case isGuarded && use.lastUnderLock > c.lost(): // a later holder ran the same code
		f.strength = weak
	default:
		return
	}

	f.describe = func() (string, []citation) {
		cited := []citation{h.citeChange(c.change), h.citeChange(c.loss), h.citeChange(x)}
		if read := lastRead(x); read != nil && read.sent > c.at {
			cited = append(cited, h.citeCall(read))
		}
		if hasConflict {
			cited = append(cited, h.citeChange(replaced))
		} else {
			cited = append(cited, h.citeHolder(successor))
		}

		if hasTakenLock {
			return fmt.Sprintf("%s %s %s without a compare, after its own key was gone and %s had created a new one.",
				x.by.Client, x.verb(), h.key(x), successor.by.Client), cited
		}
		return fmt.Sprintf("%s %s %s without a compare, after its key %s was gone.",
			x.by.Client, x.verb(), h.key(x), h.key(c.change)), cited
	}
	h.add(f)
}

// mayRelyOnSuccessor reports whether another goroutine might have reacquired the lock on behalf of the sender of x,
// which had lost c. x must have replaced a write.
func (x *change) mayRelyOnSuccessor(c *claim) bool {
	if read := lastRead(x); read != nil && read.revision() < x.prev.revision() {
		return false // holding the lock again doesn't make an old read current
	}

	return slices.ContainsFunc(c.successors, func(s *claim) bool {
		isHeld := s.held < x.by.sent && s.givenUp > x.by.sent && s.lost() >= x.at && s.isConfirmed()
		// Workers that share a client take the lock from the same line, each for its own writes.
		isRival := s.by.Source == c.by.Source && x.prev.by.isSameSender(s.by)
		return s.by.client == x.by.client && isHeld && !isRival
	})
}

// findStaleTouches finds calls of Lock.Touch with an outdated token whose key was gone.
func (h *history) findStaleTouches() {
	newest := map[string]moment{}
	for _, at := range h.touches {
		touch := h.touchAt(at)
		rival, isKnown := newest[touch.Resource]
		if !isKnown || touch.Token > h.touchAt(rival).Token {
			newest[touch.Resource] = at
			continue
		}
		if touch.IsFenced || touch.Token == h.touchAt(rival).Token {
			continue
		}

		if c := h.claimForToken(touch); c != nil && c.lost() < at {
			site := c.site() + "\n" + touch.Source
			h.add(finding{staleTouch, site, c.by.client, ordinary, func() (string, []citation) {
				rivalName := "?"
				if other := h.claimForToken(h.touchAt(rival)); other != nil {
					rivalName = other.by.Client
				}
				return fmt.Sprintf("%s touched %s after its key %s was gone.",
						c.by.Client, h.short(touch.Resource), h.key(c.change)),
					[]citation{
						h.citeChange(c.change), h.citeChange(c.loss),
						h.citeTouch(rival, rivalName), h.citeTouch(at, c.by.Client),
					}
			}})
			return // the first stale token fails the test
		}
	}
}

func (h *history) touchAt(m moment) steps.Touched { return h.record.Facts[m].What.(steps.Touched) }

// claimForToken returns the claim whose acquisition returned the token as a revision, or nil if that's ambiguous.
func (h *history) claimForToken(touch steps.Touched) *claim {
	var candidates []*claim
	for _, c := range h.claims {
		hasToken := func(x *call) bool { return x.hasSucceeded() && int64(x.revision()) == touch.Token }
		if int64(c.revision()) == touch.Token || slices.ContainsFunc(c.acquisition, hasToken) {
			if c.by.Goroutine == touch.Goroutine {
				return c
			}
			candidates = append(candidates, c)
		}
	}
	if len(candidates) != 1 {
		return nil
	}
	return candidates[0]
}

// minOrphanAge is how long an abandoned key must be renewed for a warning, if its TTL is shorter. It leaves time for a
// retry with a backoff.
const minOrphanAge = 20 * time.Second

// findOrphanedKeys finds claims whose acquisition returned an error, and whose client keeps them alive without ever
// looking at them again.
func (h *history) findOrphanedKeys() {
	refusals := h.indexRefusals()
	for _, c := range h.claims {
		failed, until := c.failedAttempt()
		if failed == nil || !c.by.client.isProgram() {
			continue
		}
		renewal := h.lastRenewal(c.KV.Lease, until)
		if renewal == nil || renewal.sent < failed.returned {
			continue
		}

		f := finding{kind: orphanedKey, site: c.site(), subject: c.by.client, strength: ordinary}
		isOld := h.between(failed.returned, renewal.returned) > max(h.ttls[c.KV.Lease], minOrphanAge)
		if isOld && !c.isSeenAfter(failed.returned) {
			f.strength = alarming
		} else if !isOld && (until != never || !c.isContended(refusals)) {
			continue
		}

		f.describe = func() (string, []citation) {
			attempt := cmp.Or(c.by.Recipe, "request")
			return fmt.Sprintf("%s's %s returned an error, but its key %s stayed and %[1]s kept renewing the lease.",
					c.by.Client, attempt, h.key(c.change)),
				[]citation{
					h.citeChange(c.change), h.citeCall(failed),
					h.cite(renewal.returned, renewal, "renews the lease; "+h.key(c.change)+" still exists"),
				}
		}
		h.add(f)
	}
}

// failedAttempt returns the call that ended the acquisition with an error, and when the client next tried to release
// the key or lost it. The call is nil if the acquisition succeeded, or if the client looked at the key again.
func (c *claim) failedAttempt() (last *call, until moment) {
	last = c.acquisition[len(c.acquisition)-1]
	if last.err == nil || c.wasAcquired() {
		return nil, never
	}

	for {
		next := earlier(c.by.client.index.mentions.firstAfter(c.key(), last.sent), c.revocationAfter(last.sent))
		if next == nil || next.sent > c.lost() {
			return last, c.lost()
		}

		isCleanup := next.Recipe != "" && next.Source == last.Source && next.deletes(c.key())
		switch {
		case isCleanup && next.err != nil: // Mutex.Lock tries to delete its key before it returns an error
			last = next
		case next.releases(c.change):
			return last, next.sent
		default:
			return nil, never
		}
	}
}

// wasAcquired reports whether an attempt told the client that it has the key, even if a later attempt failed.
func (c *claim) wasAcquired() bool {
	if c.by.Recipe == "" {
		return c.isConfirmed()
	}

	// A recipe has returned the lock if its last request before the next attempt found no older key.
	for i, next := range c.acquisition[1:] {
		if last := c.acquisition[i]; next.attemptsClaim() && last.hasSucceeded() && last.returned > c.held {
			return true
		}
	}
	return false
}

// lastRenewal returns the last successful renewal of a lease before m, or nil.
func (h *history) lastRenewal(lease kv.LeaseID, m moment) *call {
	for _, renewal := range slices.Backward(sentBefore(h.renewals[lease], m)) {
		response, _ := renewal.response.(kv.LeaseKeepAliveResponse)
		if renewal.hasSucceeded() && response.TTL > 0 && renewal.returned < m {
			return renewal
		}
	}
	return nil
}

// isSeenAfter reports whether a watch or a later read might have told the client that it has the key.
func (c *claim) isSeenAfter(m moment) bool {
	x := c.by.client
	if _, hasEvent := x.events[c.version()]; hasEvent {
		return true
	}

	// A recipe reads the queue too, but doesn't tell the program what it found.
	isByProgram := func(read *call) bool { return read.Recipe == "" || read.Recipe != c.by.Recipe }
	for reads := range x.index.reads.containing(c.key()) {
		if slices.ContainsFunc(sentAfter(sentBefore(*reads, c.lost()), m), isByProgram) {
			return true
		}
	}
	return false
}

// indexRefusals files the transactions whose compare was false under the keys that they name.
func (h *history) indexRefusals() callIndex {
	return newCallIndex(h.calls, func(c *call) []kv.Span {
		if !c.isRefused() {
			return nil
		}
		return c.namedSpans()
	})
}

// isContended reports whether somebody has waited for the lock, or failed to take it, since c was created.
func (c *claim) isContended(refusals callIndex) bool {
	return len(c.successors) > 0 || refusals.firstAfter(c.key(), c.at) != nil
}
