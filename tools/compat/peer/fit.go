package peer

import (
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Core is the core for a campaign; what it takes out of runs is in the package comment.
func (o Options) Core() *fuzz.Core {
	return &fuzz.Core{Restore: o.Restore, Restrict: o.restrict, Tolerates: tolerates}
}

func (o Options) restrict(c *raftsim.Config) {
	c.Options.NoOp = true
	c.Options.LeaseRead = c.Options.LeaseRead && o.Lease
	c.Options.CheckQuorum = c.Options.Stickiness || c.Options.LeaseRead
	c.Options.Stickiness = c.Options.CheckQuorum
}

// tolerates reports whether a fault leaves a disk what it has reported durable.
func tolerates(a action.Action) bool {
	switch a.(type) {
	case action.LoseSync, action.FlipBit, action.UnreadableSector, action.Wipe:
		return false
	}
	return true
}
