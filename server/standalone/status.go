package standalone

import (
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raft"
)

// Status mirrors server.Status, which documents the fields.
type Status struct {
	Term                              raft.Term
	Leader                            uint64
	Learner                           bool
	LeaderChanges                     int
	PendingProposals, FailedProposals int
	Index, Applied                    raft.Index
	Revision                          kv.Revision
	Compacted                         kv.Revision
	Size                              int64
	Alarms                            []kv.MemberAlarm
	Auth                              auth.State
	DiskStalled                       bool
	DiskFull                          bool
}

// Status implements server.Node.Status.
func (n *Node) Status() Status {
	s := *n.status.Load()
	since := time.Duration(n.storageBusySince.Load())
	// 0 means that the storage is idle.
	s.DiskStalled = since != 0 && time.Since(n.startTime)-since >= n.stallTime()
	s.DiskFull = n.isDiskFull()
	return s
}

// stallTime is how long a storage job may take until the disk counts as stalled. It is shorter than the request
// timeout, so that health checks fail before requests do.
func (n *Node) stallTime() time.Duration { return n.config.RequestTimeout / 2 }

// publishStatus makes the current status visible to other goroutines, once the node is ready to serve.
func (n *Node) publishStatus() {
	core := n.replica.Node()
	state := n.replica.Machine()
	if last := n.status.Load(); last != nil {
		// Only Import changes the state without a log entry.
		if last.Index == core.Last().Index && last.Applied == n.replica.Applied() && n.snapshot.imported == nil {
			return
		}
	} else {
		// The first status waits until the node is leader and has applied its recovered log.
		if core.Role() != raft.Leader || n.replica.Applied() < core.Last().Index {
			return
		}
		defer close(n.ready) // after the first status is stored
	}

	n.compactor.noteChange(state.Store())
	n.status.Store(&Status{
		Term: core.Term(), Leader: n.identity.Member, Index: core.Last().Index, Applied: n.replica.Applied(),
		Revision: state.Store().Revision(), Compacted: state.Store().Compacted(),
		Size: state.Size(), Alarms: state.Alarms(), Auth: state.Auth(),
		LeaderChanges: 1, PendingProposals: int(core.Last().Index - n.replica.Applied()),
	})
}
