package server

import (
	"cmp"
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

// task is a function to run on the node's event loop goroutine.
type task func()

// Do executes a request. It returns the errors of package kv, ErrStopped, or the context's error. After the last two,
// the request may have taken effect or may still do so.
func (n *Node) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	if err := n.config.Limits.Validate(request); err != nil {
		return nil, err
	}
	replies := make(chan replica.Reply, 1)
	n.submit(func() { n.handleRequest(request, replies) })
	select {
	case reply := <-replies:
		return reply.Response, reply.Err
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-n.stopped:
		return nil, ErrStopped
	}
}

// handleRequest passes a client's request to the replica. If it would exceed the quota, the node raises the NoSpace
// alarm and then returns kv.ErrNoSpace.
func (n *Node) handleRequest(request kv.Request, replies chan<- replica.Reply) {
	if n.fitsQuota(request) {
		n.stepRequest(request, func(r replica.Reply) { replies <- r })
		return
	}
	alarm := kv.AlarmRequest{Action: kv.RaiseAlarm, Member: n.identity.Member, Alarm: kv.NoSpace}
	n.stepRequest(alarm, func(replica.Reply) { replies <- replica.Reply{Err: kv.ErrNoSpace} })
}

// stepRequest passes a request to the replica, and arranges for onReply to be called with the reply.
func (n *Node) stepRequest(request kv.Request, onReply func(replica.Reply)) {
	n.lastTicket++
	n.callbacks[n.lastTicket] = onReply
	n.step(replica.Request{Ticket: n.lastTicket, Request: request})
}

// submit queues t to run on the node's event loop goroutine. It does not block.
func (n *Node) submit(t task) {
	n.mu.Lock()
	n.queue = append(n.queue, t)
	n.mu.Unlock()
	select {
	case n.taskQueued <- struct{}{}:
	default: // a signal is already pending
	}
}

// run is the node's event loop. It feeds requests and timer events to the replica until the node stops.
func (n *Node) run() {
	defer n.workers.Done()
	defer close(n.jobs)
	timer := time.NewTimer(0)
	defer timer.Stop()
	var tasks []task
	for {
		select {
		case <-n.stopped:
			return
		case <-timer.C:
			n.step(replica.Wake{})
		case <-n.taskQueued:
		}
		n.mu.Lock()
		tasks, n.queue = n.queue, tasks[:0]
		n.mu.Unlock()
		for i, t := range tasks {
			t()
			tasks[i] = nil
		}
		if n.wantsSnapshot() {
			n.step(replica.TakeSnapshot{})
		}
		n.publishStatus()
		timer.Reset(n.untilWake())
	}
}

// now returns the replica's monotonic clock: the time since Open.
func (n *Node) now() time.Duration { return time.Since(n.startTime) }

// untilWake returns the time until the replica's next timer fires.
func (n *Node) untilWake() time.Duration {
	const longest = time.Hour
	if wait := n.wakeAt - n.now(); wait < longest {
		return max(0, wait)
	}
	return longest
}

// step passes an input to the replica, and carries out the resulting work, such as WAL writes and client replies.
func (n *Node) step(in replica.Input) {
	e := n.replica.Step(n.now(), in)
	n.wakeAt = e.Wake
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
		reply := e.Replies[i]
		n.callbacks[reply.Ticket](reply)
		delete(n.callbacks, reply.Ticket)
	}
	for i := range e.WatchResponses {
		if s := n.streams[e.WatchResponses[i].Stream]; s != nil {
			s.responses <- e.WatchResponses[i].Response
		}
	}
	if e.Violation != nil {
		n.fail(fmt.Errorf("server: a bug, please report it: %w", e.Violation))
	}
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
	return !n.saving && n.logBytes > max(cmp.Or(n.config.snapshotBytes, minSnapshotLogBytes), n.snapshotSize)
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
		n.submit(func() {
			n.saving, n.snapshotSize = false, int64(taken.Size)
			n.step(replica.SnapshotSaved{Index: taken.Last.Index, Size: taken.Size, Checksum: taken.Checksum})
		})
	})
}
