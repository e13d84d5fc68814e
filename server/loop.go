package server

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// minSnapshotLogBytes is how much the log must grow before the next snapshot. Until then its entries also stay in
// memory.
const minSnapshotLogBytes = 16 << 20

// maxSleep bounds the delay of the node's timer, because the replica may have no deadline at all.
const maxSleep = time.Hour

// Do executes a request. It returns the errors of package kv, ErrStopped, or the context's error. After the last two
// and after kv.ErrTimeout, the request may have taken effect or may still do so.
func (n *Node) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	if err := n.config.Limits.Validate(request); err != nil {
		return nil, err
	}
	n.mu.Lock()
	if !n.fitsQuota(request) {
		alarm := kv.AlarmRequest{Action: kv.RaiseAlarm, Member: n.identity.Member, Alarm: kv.NoSpace}
		n.executeAndUnlock(ctx, alarm)
		return nil, kv.ErrNoSpace
	}
	reply := n.executeAndUnlock(ctx, request)
	return reply.Response, reply.Err
}

// executeAndUnlock passes a request to the replica, releases n.mu, and waits for the reply.
func (n *Node) executeAndUnlock(ctx context.Context, request kv.Request) replica.Reply {
	if n.isStopped() {
		n.mu.Unlock()
		return replica.Reply{Err: ErrStopped}
	}
	n.lastTicket++
	ticket := n.lastTicket
	for _, reply := range n.step(replica.Request{Ticket: ticket, Request: request}).Replies {
		if reply.Ticket == ticket {
			n.mu.Unlock()
			return reply
		}
	}
	replies := make(chan replica.Reply, 1)
	n.waiting[ticket] = replies
	n.mu.Unlock()
	timeout := time.NewTimer(n.config.RequestTimeout)
	defer timeout.Stop()
	select {
	case reply := <-replies:
		return reply
	case <-timeout.C:
		return replica.Reply{Err: kv.ErrTimeout}
	case <-ctx.Done():
		return replica.Reply{Err: ctx.Err()}
	case <-n.stopped:
		return replica.Reply{Err: ErrStopped}
	}
}

// locked calls f with n.mu held, and reports true, unless the node has stopped.
func (n *Node) locked(f func()) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isStopped() {
		return false
	}
	f()
	return true
}

func (n *Node) isStopped() bool {
	select {
	case <-n.stopped:
		return true
	default:
		return false
	}
}

// runTimer wakes the replica for its deadlines and its background work, until the node stops.
func (n *Node) runTimer() {
	defer n.timer.Stop()
	for {
		select {
		case <-n.stopped:
			return
		case <-n.timer.C:
		}
		n.locked(func() {
			n.wakeAt = raft.Never
			n.step(replica.Wake{})
		})
	}
}

// wakeBy makes the timer fire no later than deadline.
func (n *Node) wakeBy(now, deadline time.Duration) {
	if deadline < n.wakeAt || n.wakeAt == raft.Never {
		n.wakeAt = min(deadline, now+maxSleep)
		n.timer.Reset(n.wakeAt - now)
	}
}

// step passes an input to the replica, and carries out the resulting work, such as WAL writes and client replies. The
// caller must hold n.mu. The effects are valid until the next step.
func (n *Node) step(in replica.Input) *replica.Effects {
	now := time.Since(n.startTime)
	e := n.replica.Step(now, in)
	n.wakeBy(now, e.Wake)
	n.publishStatus() // before any reply, so that the status is never behind an acknowledged write
	for i := range e.Write {
		n.logBytes += int64(len(e.Write[i].Data))
	}
	n.unwritten = append(n.unwritten, e.Write...)
	if e.Sync {
		n.jobs <- storageJob{records: n.unwritten}
		n.unwritten = nil
	}
	if e.Trim > 0 {
		n.trim(e.Trim)
	}
	if e.Save != nil {
		n.saveSnapshot(e.Save)
	}
	for i := range e.Replies {
		if replies := n.waiting[e.Replies[i].Ticket]; replies != nil {
			replies <- e.Replies[i]
			delete(n.waiting, e.Replies[i].Ticket)
		}
	}
	for i := range e.WatchResponses {
		if s := n.streams[e.WatchResponses[i].Stream]; s != nil {
			s.responses <- e.WatchResponses[i].Response
		}
	}
	if e.Violation != nil {
		n.fail(fmt.Errorf("server: a bug, please report it: %w", e.Violation))
	}
	return e
}

// trim has the storage goroutine delete the WAL records before recordNumber, and the obsolete snapshots.
func (n *Node) trim(recordNumber uint64) {
	var keep []string
	for _, s := range n.replica.Node().Snapshots() {
		keep = append(keep, snapshotName(&s))
	}
	n.jobs <- storageJob{trim: recordNumber, keep: keep}
}

// wantsSnapshot reports whether a snapshot is due: the WAL has grown by more than the size of the last snapshot, and
// by more than minSnapshotLogBytes.
func (n *Node) wantsSnapshot() bool {
	return !n.saving && n.logBytes > max(n.config.snapshotBytes, n.snapshotSize)
}

// saveSnapshot writes a snapshot in the background.
func (n *Node) saveSnapshot(s *replica.SnapshotJob) {
	n.saving, n.logBytes = true, 0
	n.workers.Go(func() {
		var taken raft.Snapshot
		err := n.storage.SaveSnapshot(func(w io.Writer) (string, error) {
			size, checksum, err := s.Encode(w)
			taken = raft.Snapshot{Last: s.Last, Size: size, Checksum: checksum}
			return snapshotName(&taken), err
		})
		if err != nil {
			n.fail(err)
			return
		}
		n.locked(func() {
			n.saving, n.snapshotSize = false, int64(taken.Size)
			n.step(replica.SnapshotSaved{Index: taken.Last.Index, Size: taken.Size, Checksum: taken.Checksum})
		})
	})
}
