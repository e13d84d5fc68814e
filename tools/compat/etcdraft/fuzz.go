package etcdraft

import (
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Core returns the core for a fuzz campaign. The package comment lists the faults that it excludes.
func (o Options) Core() *fuzz.Core {
	return &fuzz.Core{Restore: o.Restore, Restrict: o.restrict, Tolerates: o.tolerates}
}

func (o Options) restrict(c *raftsim.Config) {
	c.Options.NoOp = true
	c.Snapshots.Chunk = 1 << 30
	c.Options.LeaseRead = c.Options.LeaseRead && o.LeaseReads
	c.Options.CheckQuorum = c.Options.Stickiness || c.Options.LeaseRead
	c.Options.Stickiness = c.Options.CheckQuorum
}

// tolerates reports whether the cluster must survive an action.
func (o Options) tolerates(a action.Action) bool {
	switch a.(type) {
	case action.LoseSync, action.FlipBit, action.UnreadableSector, action.Wipe:
		return false
	case action.Reconfigure:
		return len(o.Castaway) == 0
	}
	return true
}
