package replica

import (
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// Core is the Raft implementation that a Replica drives: raft.Node, which documents the methods, or a substitute.
type Core interface {
	Step(now time.Duration, in raft.Input) *raft.Output

	Term() raft.Term
	Role() raft.Role
	Leader() raft.ID
	Members() raft.Configuration

	// These methods describe the Raft log: its bounds, its entries, and how much of it is durable and committed.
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

// RestoreFunc constructs a Raft implementation from the WAL's checkpoint record (base) and the records after it
// (tail), like raft.Restore. It returns an error if it does not support config or can't use the records.
type RestoreFunc func(
	config raft.Config, base raft.Base, tail []raft.Record, incarnation raft.Incarnation,
) (Core, error)

// restoreRaft restores the Raft node from the WAL's checkpoint record (base) and the records after it (tail). It uses
// Config.Core if that is set.
func (r *Replica) restoreRaft(base raft.Base, tail []raft.Record) (err error) {
	if r.config.Core != nil {
		r.node, err = r.config.Core(r.config.Raft, base, tail, r.incarnation)
		r.raftNode, _ = r.node.(*raft.Node)
		return err
	}

	r.raftNode, err = raft.Restore(r.config.Raft, base, tail, r.incarnation)
	r.node = r.raftNode
	if err == nil && r.config.Monitor != nil && r.config.Raft.CheckInvariants {
		r.monitor = r.config.Monitor(r.config, r.raftNode)
		r.node = r.monitor
	}
	return err
}

// callRaft calls the Raft node's Step. It calls a raft.Node directly, not through the Core interface, so that
// raftInput does not escape to the heap.
func (r *Replica) callRaft(now time.Duration, raftInput raft.Input) *raft.Output {
	if r.raftNode != nil && r.monitor == nil {
		return r.raftNode.Step(now, raftInput)
	}
	return r.callCustomRaft(now, raftInput)
}

// callCustomRaft calls Step on a user-supplied Raft implementation (Config.Core) or a monitor. It passes a copy of
// raftInput, so that the original does not escape to the heap.
func (r *Replica) callCustomRaft(now time.Duration, raftInput raft.Input) *raft.Output {
	switch raftInput := raftInput.(type) {
	case raft.Wake:
		return r.node.Step(now, raftInput)
	case raft.Campaign:
		return r.node.Step(now, raftInput)
	case raft.Receive:
		return r.node.Step(now, raftInput)
	case raft.Propose:
		return r.node.Step(now, raftInput)
	case raft.Read:
		return r.node.Step(now, raftInput)
	case raft.QueryResponse:
		return r.node.Step(now, raftInput)
	case raft.Change:
		return r.node.Step(now, raftInput)
	case raft.Transfer:
		return r.node.Step(now, raftInput)
	case raft.Written:
		return r.node.Step(now, raftInput)
	case raft.SnapshotTaken:
		return r.node.Step(now, raftInput)
	case raft.SnapshotUnreadable:
		return r.node.Step(now, raftInput)
	case raft.SnapshotReceived:
		return r.node.Step(now, raftInput)
	}
	panic("replica: unexpected type of input for a core")
}
