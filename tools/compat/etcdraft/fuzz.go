package etcdraft

import (
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Core returns the adapter that makes a fuzz campaign run etcd's Raft with these options, omitting the faults that it
// does not tolerate.
func (o Options) Core() *fuzz.Core {
	return &fuzz.Core{Restore: o.Restore, Restrict: o.restrict, Tolerates: o.tolerates}
}

// restrict changes the Raft and snapshot options in c to a combination that etcd's Raft supports.
func (o Options) restrict(c *raftsim.Config) {
	c.Options.NoOp = true
	c.Snapshots.Chunk = 1 << 30
	c.Options.LeaseRead = c.Options.LeaseRead && o.LeaseReads
	c.Options.CheckQuorum = c.Options.Stickiness || c.Options.LeaseRead
	c.Options.Stickiness = c.Options.CheckQuorum
}

// tolerates reports whether a is within the fault model of etcd's Raft. Loss of synced data is not, nor are membership
// changes in a mixed cluster.
func (o Options) tolerates(a action.Action) bool {
	switch a.(type) {
	case action.LoseSync, action.FlipBit, action.UnreadableSector, action.Wipe:
		return false
	case action.Reconfigure:
		return len(o.Castaway) == 0
	}
	return true
}
