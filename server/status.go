package server

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raft"
)

// Status describes a node's state at a point in time.
type Status struct {
	Term raft.Term
	// Leader is the ID of the current leader, or 0 if the member doesn't know of one.
	Leader uint64
	// Learner is set if the member is a nonvoting learner.
	Learner bool
	// LeaderChanges counts the leaders that the member has seen since it started.
	LeaderChanges int
	// PendingProposals is the number of writes in progress, and FailedProposals is the number that timed out without a
	// quorum.
	PendingProposals, FailedProposals int
	// Index is the index of the last log entry (in a cluster, the last committed one). Applied is the index of the last
	// applied entry.
	Index, Applied raft.Index
	Revision       kv.Revision
	// Compacted is the oldest revision that can be read.
	Compacted kv.Revision
	// Size is the number of bytes that count against the quota.
	Size   int64
	Alarms []kv.MemberAlarm
	// Auth holds the users and roles.
	Auth auth.State
	// DiskStalled is set while a write or sync has been running for more than half of Config.RequestTimeout.
	DiskStalled bool
	// DiskFull is set while writes that add data fail for lack of disk space, inodes, or file descriptors.
	DiskFull bool
}

// Status returns the node's current status, which reflects all acknowledged writes.
func (n *Node) Status() Status { return Status(n.inner().Status()) }

// Identity holds the cluster and member IDs that appear in a node's response headers. They never change, which lets
// clients notice when they have connected to a different cluster.
type Identity struct {
	Cluster uint64 `json:"cluster_id,string"`
	Member  uint64 `json:"member_id,string"`
}

// Identity returns the node's cluster and member IDs.
func (n *Node) Identity() Identity { return Identity(n.inner().Identity()) }
