package core

import (
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/frontend"
)

// withLeaseID gives a grant an odd ID with 47 random bits, unless it has an ID. A client that outlives the node's data,
// or talks to a copy of it, must not hit on another client's lease, so the ID can't be derived from the directory.
func (c *Core) withLeaseID(grant kv.LeaseGrantRequest) kv.LeaseGrantRequest {
	for grant.ID == 0 {
		id := frontend.LeaseIDPrefix<<48 | kv.LeaseID(c.config.Random()>>16) | 1
		if !c.machine.Leases().Granted(id) {
			grant.ID = id
		}
	}
	return grant
}

func (c *Core) hasLeases() bool { return c.machine != nil && c.machine.Leases().Len() > 0 }

// wallTime returns the time for a checkpoint of leases: unknown, unless the node keeps their deadlines.
func (c *Core) wallTime() kv.WallTime {
	if !c.config.KeepDeadlines {
		return 0
	}
	return kv.WallTime(max(1, c.clock.wall.UnixNano()))
}

// startLeases lets the leases of a new state run: from their checkpoints, or else for a full TTL and a grace period.
func (c *Core) startLeases(gracePeriod time.Duration) {
	c.machine.Promote(c.clock.lease, gracePeriod)
	if c.config.KeepDeadlines {
		c.machine.Resume(c.clock.lease, c.wallTime())
	}
}

// resumeLeases continues the recovered leases, and revokes those that have expired meanwhile.
func (c *Core) resumeLeases(t *task) error {
	c.startLeases(raft.DefaultConfig(MemberID).MinElectionTimeout)

	// This dates the leases that castaway serve has left, and those from before the clock was set back. Without
	// KeepDeadlines, it forgets all times instead, because renewals that are not logged are about to outdate them.
	all := kv.LeaseCheckpointRequest{Time: c.wallTime()}
	if c.machine.Leases().Clone().Checkpoint(all) {
		if _, err := t.awaitCall(all, c.appendToLog); err != nil {
			return err
		}
	}
	return t.awaitApplied(c.revokeOverdue())
}

// answerOnceDurable is like answer, but first saves the deadline that response announces, if the node keeps deadlines.
func (c *Core) answerOnceDurable(x *call, response kv.Response, err error) {
	grant, isGrant := response.(kv.LeaseGrantResponse)
	renewal, _ := response.(kv.LeaseKeepAliveResponse)
	if !c.config.KeepDeadlines || err != nil || (!isGrant && renewal.TTL <= 0) {
		c.answer(x, response, err)
		return
	}

	checkpoint := kv.LeaseCheckpointRequest{ID: grant.ID | renewal.ID, Time: c.wallTime()}
	c.submit(c.ownCall(checkpoint, func(_ kv.Response, err error) {
		if isGrant || err == nil { // a grant has taken effect, and a lease without a checkpoint only lasts longer
			c.answer(x, response, nil)
		} else {
			c.answer(x, nil, err)
		}
	}))
}

// nextExpiry returns the time, on the clock for leases, at which revokeExpired has something to do.
func (c *Core) nextExpiry() time.Duration {
	if c.isDiskFull() || c.snapshot.imported != nil {
		return Never
	}
	return c.machine.Wake()
}

// revokeExpired logs the revocations of as many expired leases as the budget of an input allows.
func (c *Core) revokeExpired() {
	if c.nextExpiry() > c.clock.lease {
		return
	}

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

// revokeOverdue logs the revocations of all expired leases if the node keeps deadlines, and returns the index of the
// last revocation. Otherwise, the first request after a pause would overtake the timer, and see their keys.
func (c *Core) revokeOverdue() raft.Index {
	if !c.config.KeepDeadlines || c.IsStopping() {
		return 0
	}
	for c.nextExpiry() <= c.clock.lease {
		c.revokeExpired()
	}
	return c.expiryIndex
}
