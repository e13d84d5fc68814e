package standalone

import (
	"context"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// wallTime returns the time for a checkpoint of leases: unknown, unless the node keeps their deadlines.
func (n *Node) wallTime() kv.WallTime {
	if !n.config.KeepDeadlines {
		return 0
	}
	return kv.WallTime(max(1, time.Now().UnixNano()))
}

// resumeLeases continues the recovered leases, and revokes those that have expired meanwhile.
func (n *Node) resumeLeases() error {
	var pending pendingReply
	n.locked(func() {
		n.restoreDeadlines()

		// This dates the leases that castaway serve has left, and those from before the clock was set back. Without
		// KeepDeadlines, it forgets all times instead, because renewals that are not logged are about to outdate them.
		all := kv.LeaseCheckpointRequest{Time: n.wallTime()}
		if n.replica.Machine().Leases().Clone().Checkpoint(all) {
			pending = n.submit(replica.Request{Request: all, Caller: fullAccess}, load{})
		}
	})

	ctx := context.Background()
	if err := n.awaitReply(ctx, pending).Err; err != nil {
		return err
	}
	return n.revokeExpired(ctx)
}

// restoreDeadlines sets the deadlines of leases from their checkpoints. The caller must hold n.mu.
func (n *Node) restoreDeadlines() {
	if n.config.KeepDeadlines {
		wall := n.wallTime() // before the other clock, so that a pause in between can only lengthen the leases
		n.replica.Machine().Resume(n.advanceClock(), wall)
	}
}

// checkpointLease makes the deadline durable that response is about to announce, if there is one.
func (n *Node) checkpointLease(ctx context.Context, response kv.Response) error {
	if !n.config.KeepDeadlines {
		return nil
	}

	checkpoint := func(id kv.LeaseID) error {
		request := kv.LeaseCheckpointRequest{ID: id, Time: n.wallTime()}
		return n.awaitReply(ctx, n.propose(WithFullAccess(ctx), request)).Err
	}
	switch r := response.(type) {
	case kv.LeaseGrantResponse:
		_ = checkpoint(r.ID) // the grant has taken effect, and a lease without a checkpoint only lasts longer
	case kv.LeaseKeepAliveResponse:
		if r.TTL > 0 {
			return checkpoint(r.ID)
		}
	}
	return nil
}

// revokeExpired returns once the leases whose deadlines have passed are revoked, unless the disk is full. Otherwise
// the first request after a pause would overtake the timer, and see their keys.
func (n *Node) revokeExpired(ctx context.Context) error {
	if !n.config.KeepDeadlines {
		return nil
	}

	var index raft.Index
	n.locked(func() {
		if n.hasLeases() { // otherwise, every request would read the clock for nothing
			n.proposeRevocations()
		}
		index = n.expiryIndex
	})

	return n.waitUntil(ctx, func() bool { return n.replica.Applied() >= index })
}

// proposeRevocations proposes to revoke the leases that have expired. The caller must hold n.mu.
func (n *Node) proposeRevocations() {
	// A step proposes only as many revocations as its budget allows, and none if the disk is full. The time is read
	// once, because a proposal that is not applied becomes due again.
	for now := n.advanceClock(); n.hasLeases() && n.hasDueProposals(now); {
		if len(n.step(replica.Wake{}).Write) == 0 {
			break
		}
	}
}

func (n *Node) hasDueProposals(now time.Duration) bool { return n.replica.Machine().Wake() <= now }
