package replica

import (
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// Core is a consensus core: a raft.Node, or another implementation with the same guarantees.
// The methods are documented at raft.Node.
type Core interface {
	Step(now time.Duration, in raft.Input) *raft.Output

	Term() raft.Term
	Role() raft.Role
	Leader() raft.ID
	Members() raft.Configuration

	// The log, and how much of it is durable and committed. CommittedBy is the configuration
	// whose majority decides on Commit.
	First() raft.Index
	Last() raft.Position
	Entry(raft.Index) (raft.Entry, bool)
	Durable() raft.Index
	Commit() raft.Index
	CommittedBy() raft.Configuration

	Snapshot() raft.Snapshot
	Snapshots() []raft.Snapshot
	Base() raft.Base
	State() raft.State
}

// RestoreFunc starts a core from the records on a disk, like raft.Restore. It returns an error if
// the core does not support the configuration or can't start from these records.
type RestoreFunc func(
	config raft.Config, base raft.Base, tail []raft.Record, incarnation raft.Incarnation,
) (Core, error)

// setCore starts the core: raft.Node, unless Config.Core names another one.
func (r *Replica) setCore(base raft.Base, tail []raft.Record) (err error) {
	if r.config.Core != nil {
		r.node, err = r.config.Core(r.config.Raft, base, tail, r.incarnation)
		return err
	}
	r.raftNode, err = raft.Restore(r.config.Raft, base, tail, r.incarnation)
	r.node = r.raftNode
	return err
}

// callCore passes an input to the core. It calls raft.Node directly, because a call through the
// interface would move every input to the heap.
func (r *Replica) callCore(now time.Duration, in raft.Input) *raft.Output {
	if r.raftNode != nil {
		return r.raftNode.Step(now, in)
	}
	return r.callCustomCore(now, in)
}

func (r *Replica) callCustomCore(now time.Duration, in raft.Input) *raft.Output {
	switch in := in.(type) {
	case raft.Wake:
		return r.node.Step(now, in)
	case raft.Campaign:
		return r.node.Step(now, in)
	case raft.Receive:
		return r.node.Step(now, in)
	case raft.Propose:
		return r.node.Step(now, in)
	case raft.Read:
		return r.node.Step(now, in)
	case raft.QueryResponse:
		return r.node.Step(now, in)
	case raft.Change:
		return r.node.Step(now, in)
	case raft.Transfer:
		return r.node.Step(now, in)
	case raft.Written:
		return r.node.Step(now, in)
	case raft.SnapshotTaken:
		return r.node.Step(now, in)
	case raft.SnapshotReceived:
		return r.node.Step(now, in)
	}
	panic("replica: unexpected type of input for a core")
}
