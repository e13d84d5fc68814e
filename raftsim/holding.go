package raftsim

import (
	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Holding is a period during which a client believed that it held a lock.
type Holding struct {
	// Client is the client's number, and Name its name.
	Client int
	Name   string
	trace.Claim
	// From and Until are the stamps of the start and the end of the period. They use the same
	// counter as the history. Until is 0 if the period has not ended.
	From, Until int64
	// Since and To are the times of From and Until.
	Since, To unit.Time
}

// Holdings returns all periods during which clients believed that they held a lock, ordered by
// their start.
func (w *World) Holdings() []Holding { return collect(&w.holdings) }

// claimOf returns the lock that a client believes it holds.
func (w *World) claimOf(c *client) trace.Claim {
	if c.claim < 0 {
		return trace.Claim{}
	}
	return w.holdings.At(c.claim).Claim
}

// claim records the lock that a client now believes it holds.
func (w *World) claim(c *client, i int, claim trace.Claim) {
	if w.claimOf(c) == claim {
		return
	}
	if c.claim >= 0 {
		held := w.holdings.At(c.claim)
		held.Until, held.To = w.stamp(), w.now
		w.holdings.Set(c.claim, held)
		w.emit(trace.Event{Kind: trace.LockReleased, Client: held.Name, Claim: &held.Claim})
		c.claim = -1
	}
	if claim != (trace.Claim{}) {
		c.claim = w.holdings.Len()
		held := Holding{Client: i, Name: w.config.Clients[i].Name, Claim: claim, From: w.stamp(), Since: w.now}
		w.holdings.Append(held)
		w.emit(trace.Event{Kind: trace.LockClaimed, Client: held.Name, Claim: &held.Claim})
	}
}

// collect returns the elements of a list.
func collect[T any](v *cow.List[T]) []T {
	list := make([]T, v.Len())
	for i := range list {
		list[i] = v.At(i)
	}
	return list
}
