package core

import (
	"math"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/frontend"
)

// requestToLog returns what the log records for x: its request, with all that a replay needs to know about its leases.
func (c *Core) requestToLog(x *call) kv.Request {
	request := x.request
	grant, isGrant := request.(kv.LeaseGrantRequest)
	if isGrant {
		request = c.completeGrant(grant)
	}

	if (isGrant && c.config.KeepDeadlines) || x.leases != nil {
		return kv.TimedRequest{Time: c.clock.wallTime(), Leases: lists.Map(x.leases, c.completeGrant), Request: request}
	}
	return request
}

// completeGrant raises the TTL to the node's minimum, which may be different after a restart.
//
// It also gives the grant an odd ID with 47 random bits, unless it has an ID. A client that outlives the node's data,
// or talks to a copy of it, must not hit on another client's lease, so the ID can't be derived from the directory.
func (c *Core) completeGrant(grant kv.LeaseGrantRequest) kv.LeaseGrantRequest {
	grant.TTL = max(grant.TTL, lease.MinTTL(c.config.ElectionTimeout))
	for grant.ID == 0 {
		id := frontend.LeaseIDPrefix<<48 | kv.LeaseID(c.config.Random()>>16) | 1
		if !c.machine.Leases().Granted(id) {
			grant.ID = id
		}
	}
	return grant
}

func (c *Core) hasLeases() bool { return c.machine != nil && c.machine.Leases().Len() > 0 }

// startLeases lets the leases of a new state run. Those without a deadline get a full TTL and a grace period.
func (c *Core) startLeases(gracePeriod time.Duration) {
	c.machine.Promote(c.clock.lease, gracePeriod)
	c.machine.Leases().Resume(c.clock.lease, c.clock.wallTime())
}

func (c *Core) expireAbandoned() {
	if c.config.AbandonedLeases == nil {
		return
	}
	for _, id := range c.config.AbandonedLeases(c.machine) {
		c.machine.Leases().Reschedule(id, c.clock.lease)
	}
}

// movesDeadline reports whether a request renews a lease that has a deadline. Such a renewal has to be logged.
func (c *Core) movesDeadline(request kv.Request) bool {
	renewal, isRenewal := request.(kv.LeaseKeepAliveRequest)
	return isRenewal && c.machine.Leases().Terms(renewal.ID).RenewedAt != 0
}

// nextExpiry returns the time, on the clock for leases, at which revokeExpired has something to do.
func (c *Core) nextExpiry() time.Duration {
	if c.snapshot.imported != nil {
		return Never
	}
	return max(c.machine.Wake(), c.log.retryAt)
}

// revokeExpired logs the revocations of as many expired leases as the budget of an input allows. They need no room on
// the disk beyond their own, so they can use what the node keeps free.
func (c *Core) revokeExpired() {
	budget := c.machine.Budget()
	for request := range c.machine.DueProposals(c.clock.lease) {
		c.appendToLog(c.ownCall(request, nil))
		c.expiryIndex = c.log.last()
		budget.Spend(replica.EntryCost(""))
		if budget <= 0 {
			break
		}
	}
}

// revokeOverdue logs the revocations of all expired leases, and returns the index of the last one. Otherwise, the first
// request after a pause would overtake the timer, and see their keys.
func (c *Core) revokeOverdue() raft.Index {
	for c.machine.Wake() <= c.clock.lease {
		c.revokeExpired()
	}
	return c.expiryIndex
}

// showsExpired reports whether a read would show a lease that has expired, or one of its keys. Such a read has to wait
// for the revocation. Leaving the keys out instead would change a revision without an event.
func (c *Core) showsExpired(request kv.Request) bool {
	leases, now := c.machine.Leases(), c.clock.lease
	if c.machine.Wake() > now && c.log.hasApplied(c.expiryIndex) { // nothing has expired
		return false
	}

	// Waiting is cheaper than a long search, unless it would make the read fail.
	maxKeys := int(c.machine.Budget())
	if c.hasJustFailed() {
		maxKeys = math.MaxInt
	}

	return slices.ContainsFunc(kv.Flatten(request), func(op kv.Request) bool {
		switch op := op.(type) {
		case kv.RangeRequest:
			return op.Revision <= 0 && leases.MayHaveExpiredKey(now, op.Span, maxKeys)
		case kv.TxnRequest:
			return slices.ContainsFunc(op.Compare, func(compare kv.Compare) bool {
				return leases.MayHaveExpiredKey(now, compare.Span(), maxKeys)
			})
		case kv.LeaseKeepAliveRequest:
			return leases.HasExpired(now, op.ID)
		case kv.LeaseTimeToLiveRequest:
			return leases.HasExpired(now, op.ID)
		case kv.LeaseListRequest:
			return true
		}
		return false
	})
}
