package etcdraft

import (
	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/castaway-kv/castaway/raft"
)

// stateNames maps etcd's replication states to the values of raft.FollowerState.State.
var stateNames = map[tracker.StateType]string{
	tracker.StateProbe: "probe", tracker.StateReplicate: "replicate", tracker.StateSnapshot: "snapshot",
}

// toSnapshot converts s to etcd's format. It has no Data, because package replica transfers the file.
func toSnapshot(s *raft.Snapshot) *pb.Snapshot {
	return &pb.Snapshot{Metadata: &pb.SnapshotMetadata{
		Index: new(uint64(s.Last.Index)), Term: new(uint64(s.Last.Term)), ConfState: toConfState(s.Members),
	}}
}

// snapshotTaken records that the state machine has saved a snapshot at in.Index, and compacts the log up to
// KeepEntries before that index.
func (c *Core) snapshotTaken(in raft.SnapshotTaken) {
	if in.Index > c.applied || in.Index <= c.snapshot.Last.Index {
		c.out.Ignored = raft.Stale
		return
	}

	// Drop the configurations before the one that is in effect at the snapshot.
	for len(c.configurations) > 1 && c.configurations[1].index <= in.Index {
		c.configurations = c.configurations[1:]
	}
	c.snapshot = raft.Snapshot{
		Last: c.position(in.Index), Members: c.configurations[0].Configuration, Size: in.Size, Checksum: in.Checksum,
	}
	_, err := c.storage.CreateSnapshot(uint64(in.Index), toConfState(c.snapshot.Members), nil)
	must(err)
	c.write(c.Base())

	if keep := raft.Index(c.config.KeepEntries); in.Index > keep && in.Index-keep >= c.First() {
		must(c.storage.Compact(uint64(in.Index - keep)))
	}
}

// incomingSnapshot is a received snapshot whose file is not yet durable.
type incomingSnapshot struct {
	raft.Snapshot
	message *pb.Message
}

// installSnapshot starts writing the received snapshot m to disk, unless it is stale or a duplicate. RawNode gets the
// MsgSnap for a new snapshot only once the file is durable.
func (c *Core) installSnapshot(from raft.ID, m *raft.InstallSnapshot) {
	s := toSnapshot(&m.Snapshot)
	if !m.Snapshot.Members.IsMember(c.config.ID) {
		// etcd's Raft rejects a snapshot whose configuration lacks the receiver. etcd's server avoids that with a
		// fresh snapshot for each receiver. Add the receiver as a learner instead, which is how new members start.
		state := s.GetMetadata().GetConfState()
		state.Learners = append(state.Learners, uint64(c.config.ID))
	}
	x := &pb.Message{
		Type: pb.MsgSnap.Enum(), From: new(uint64(from)), To: new(uint64(c.config.ID)),
		Term: new(uint64(m.Term)), Snapshot: s,
	}

	switch {
	case m.Snapshot.Last.Index <= c.commit:
		// RawNode only responds to a stale snapshot, so its file is not needed.
		c.stepNode(x)
	case c.incoming != nil && c.incoming.Last == m.Snapshot.Last && c.incoming.Checksum == m.Snapshot.Checksum:
		c.out.Ignored = raft.Duplicate
	default:
		c.incoming = &incomingSnapshot{m.Snapshot, x}
		c.out.Chunks = append(c.out.Chunks, raft.Chunk{Snapshot: m.Snapshot, Data: m.Data})
	}
}

// snapshotReceived passes the deferred MsgSnap to RawNode, now that the received snapshot file has been saved. It
// drops the message if saving failed.
func (c *Core) snapshotReceived(in raft.SnapshotReceived) {
	x := c.incoming
	if x == nil || x.Last != in.Snapshot.Last || x.Checksum != in.Snapshot.Checksum {
		c.out.Ignored = raft.Stale
		return
	}

	c.incoming = nil
	if in.OK {
		c.received = x.Snapshot
		c.stepNode(x.message)
	}
}

// install replaces the log and configuration with the snapshot s that RawNode has accepted, and tells the replica to
// load s.
func (c *Core) install(s *pb.Snapshot) {
	must(c.storage.ApplySnapshot(s))
	c.snapshot = c.received
	c.continueFromSnapshot()
	last := c.snapshot.Last.Index
	c.commit = max(c.commit, last)

	c.write(c.Base())
	// Nothing of the new log is durable until that write is.
	c.log = durabilityTracker{pending: []pendingWrite{{c.lastWrite, last}}}
	c.commits.addWrite(c.lastWrite, last)
	c.out.Installed = &c.snapshot
}

// snapshotRetryInterval is the number of election timeouts between two retries of a snapshot.
const snapshotRetryInterval = 4

// retrySnapshots periodically reports unacknowledged snapshots as failed. etcd's Raft resends a snapshot only after
// such a report.
func (c *Core) retrySnapshots() {
	if c.Role() != raft.Leader {
		c.snapshotTicks = 0
		return
	}

	c.snapshotTicks++
	if c.snapshotTicks < snapshotRetryInterval*int(c.config.MinElectionTimeout/tick) {
		return
	}

	c.snapshotTicks = 0
	for _, f := range c.followers() {
		if f.State == "snapshot" {
			c.node.ReportSnapshot(uint64(f.ID), etcd.SnapshotFailure)
		}
	}
}
