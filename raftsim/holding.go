package raftsim

import (
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// claimOf returns the lock that a client believes it holds.
func (w *World) claimOf(c *client) trace.Claim {
	if c.claim < 0 {
		return trace.Claim{}
	}
	return w.record.LockHolds().At(c.claim).Claim
}

// claim records the lock that a client now believes it holds.
func (w *World) claim(c *client, i int, claim trace.Claim) {
	if w.claimOf(c) == claim {
		return
	}
	if c.claim >= 0 {
		held := w.record.EndLockHold(c.claim, w.now)
		w.emit(trace.Event{Kind: trace.LockReleased, Client: held.Name, Claim: &held.Claim})
		c.claim = -1
	}
	if claim != (trace.Claim{}) {
		held := record.LockHold{Client: i, Name: w.config.Clients[i].Name, Claim: claim, Since: w.now}
		c.claim = w.record.BeginLockHold(held)
		w.emit(trace.Event{Kind: trace.LockClaimed, Client: held.Name, Claim: &held.Claim})
	}
}
