package replica

import (
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// Monitor checks the steps of one member from outside, from its start until it stops. It stands between the replica
// and its Raft node, and so sees the inputs and outputs of both. A clone of the replica has no monitor.
type Monitor interface {
	Core
	// Stepped is called at the end of each Replica.Step, and reports a failure in e.Violation. in is nil for inputs
	// that the monitor can infer from those of the Raft node.
	Stepped(r *Replica, now time.Duration, in Input, e *Effects)
}

// MonitorFunc returns the monitor for a member that starts with node.
type MonitorFunc func(config Config, node *raft.Node) Monitor

// observable returns a copy of the inputs that a monitor can't infer from those of the Raft node, and nil for others.
// Passing in itself would move every input to the heap, even without a monitor.
func observable(in Input) Input {
	switch in := in.(type) {
	case Request:
		return in
	case Reconfigure:
		return in
	case WatchCreate:
		return in
	case WatchClose:
		return in
	case Synced:
		return in
	case SnapshotAborted:
		return in
	case SnapshotUnreadable, TakeSnapshot:
		return TakeSnapshot{}
	}
	return nil
}
