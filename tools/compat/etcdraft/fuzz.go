package etcdraft

import (
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Core returns the adapter that makes a fuzz campaign run etcd's Raft with these options, omitting the faults that it
// does not tolerate.
func (o Options) Core() *generate.Core {
	return &generate.Core{Restore: o.Restore, Restrict: o.restrict, Tolerates: o.tolerates}
}

// minSnapshotBandwidth is the bytes per second at which a campaign's snapshots fit in one message.
const minSnapshotBandwidth = 1_000_000

// restrict changes the Raft and snapshot options in c to a combination that etcd's Raft supports.
func (o Options) restrict(c *raftsim.Config) {
	c.Options.NoOp = true
	// The adapter sends a snapshot in a single message.
	c.Snapshots.Chunk = 1 << 30
	c.RaftLimits = raftsim.RaftLimits{}
	c.CorruptCheckTime = 0
	if c.Network.Bandwidth > 0 && c.Network.Bandwidth < minSnapshotBandwidth {
		c.Snapshots.Every, c.RaftLimits.MaxMessageBytes = 0, 512
	}
	// Ticks can't express timeouts that are only a few ticks apart.
	t := &c.Timing
	if min(t.Heartbeat, (t.Election.Min-t.Heartbeat)/3, (t.Election.Max-t.Election.Min)/3) < unit.Time(tick) {
		c.Timing = raftsim.DefaultConfig(1).Timing
	}

	c.Options.LeaseRead = c.Options.LeaseRead && o.LeaseReads
	// etcd has one option for CheckQuorum and stickiness, and its lease reads require it.
	c.Options.CheckQuorum = c.Options.Stickiness || c.Options.LeaseRead
	c.Options.Stickiness = c.Options.CheckQuorum
}

// tolerates reports whether etcd's Raft is expected to survive act. It returns false for the loss of synced data, and
// for membership changes in a cluster that mixes etcd's Raft with ours.
func (o Options) tolerates(act action.Action) bool {
	switch act.(type) {
	case action.LoseSync, action.FlipBit, action.UnreadableSector, action.Wipe, action.RevertDisk:
		return false
	case action.Reconfigure:
		return len(o.Castaway) == 0
	}
	return true
}
