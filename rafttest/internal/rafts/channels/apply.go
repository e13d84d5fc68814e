package channels

import "github.com/castaway-kv/castaway/rafttest/internal/rafts"

// delivery is a committed entry or a snapshot on its way to the state machine.
type delivery struct {
	index    int
	command  any
	snapshot []byte
}

// deliver passes committed entries to the state machine. It has its own goroutine, because the state machine may call
// back into the member, which needs the event loop.
func (r *Raft) deliver() {
	for {
		select {
		case d := <-r.deliveries:
			r.apply(d)
		case <-r.stopped:
			return
		}
	}
}

// apply passes the entry or snapshot in d to the state machine.
func (r *Raft) apply(d delivery) {
	if d.snapshot != nil {
		r.node.ApplySnapshot(d.index, d.snapshot)
	} else {
		r.node.Apply(d.index, d.command)
	}
}

// nextDelivery returns the next entry or snapshot to apply, if any.
func (r *Raft) nextDelivery() (next delivery, ok bool) {
	switch {
	case r.applied < r.SnapshotIndex: // the leader sent a snapshot
		next = delivery{index: r.SnapshotIndex, snapshot: r.snapshot}
	case r.applied < r.committed:
		next = delivery{index: r.applied + 1, command: r.Log[r.applied-r.SnapshotIndex].Command}
	default:
		return next, false
	}
	if r.mistake == rafts.ApplyUnderLock {
		r.apply(next)
		r.applied = next.index
		return next, false
	}
	return next, true
}
