package server

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raft"
)

// Status describes a node at one moment.
type Status struct {
	Term raft.Term
	// Leader is the ID of the leader that the member knows, 0 if it knows none.
	Leader uint64
	// Learner is set if the member has no vote.
	Learner bool
	// LeaderChanges counts the leaders that the member has seen since it started.
	LeaderChanges int
	// PendingProposals counts the writes in progress, and FailedProposals those that timed out without a quorum.
	PendingProposals, FailedProposals int
	// Index is the index of the last log entry (in a cluster, of the last committed one), and Applied that of the last
	// applied one.
	Index, Applied raft.Index
	Revision       kv.Revision
	// Compacted is the oldest revision that can be read.
	Compacted kv.Revision
	// Size of the store in bytes, as it counts against the quota.
	Size   int64
	Alarms []kv.MemberAlarm
	// Auth holds the users and roles.
	Auth auth.State
	// DiskStalled is set while a write or sync has taken more than half of Config.RequestTimeout.
	DiskStalled bool
	// DiskFull is set while the disk has no space for any write, not even for that of an alarm.
	DiskFull bool
}

// Status returns the node's latest status. It includes all acknowledged writes.
func (n *Node) Status() Status { return Status(n.inner().Status()) }

// Identity holds the cluster and member IDs in a node's response headers. It never changes, so that clients notice if
// they are connected to another cluster.
type Identity struct {
	Cluster uint64 `json:"cluster_id,string"`
	Member  uint64 `json:"member_id,string"`
}

// Identity returns the node's cluster and member IDs.
func (n *Node) Identity() Identity { return Identity(n.inner().Identity()) }
