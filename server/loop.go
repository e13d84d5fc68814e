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

// leastSnapshotBytes is the least size that the log reaches between two snapshots. Until then it stays in memory too.
const leastSnapshotBytes = 16 << 20

// task is something for the goroutine that steps the replica.
type task func()

// Do carries out a request and returns the answer. The errors are those of kv, ErrStopped, and that of the context;
// after the last two, the request may have taken effect or may still do so.
func (n *Node) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	if err := n.config.Limits.Validate(request); err != nil {
		return nil, err
	}
	answer := make(chan replica.Reply, 1)
	n.submit(func() { n.request(request, answer) })
	select {
	case reply := <-answer:
		return reply.Response, reply.Err
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-n.stopped:
		return nil, ErrStopped
	}
}

// request passes a client's request to the replica. If the quota has no room for it, the client hears that as soon as
// the alarm about it is raised.
func (n *Node) request(request kv.Request, answer chan<- replica.Reply) {
	if n.fits(request) {
		n.ask(request, func(r replica.Reply) { answer <- r })
		return
	}
	alarm := kv.AlarmRequest{Action: kv.RaiseAlarm, Member: n.identity.Member, Alarm: kv.NoSpace}
	n.ask(alarm, func(replica.Reply) { answer <- replica.Reply{Err: kv.ErrNoSpace} })
}

// ask passes a request to the replica and calls then with the reply.
func (n *Node) ask(request kv.Request, then func(replica.Reply)) {
	n.tickets++
	n.calls[n.tickets] = then
	n.step(replica.Request{Ticket: n.tickets, Request: request})
}

// submit queues a task.
func (n *Node) submit(t task) {
	n.mu.Lock()
	n.queue = append(n.queue, t)
	n.mu.Unlock()
	select {
	case n.arrived <- struct{}{}:
	default: // there is a signal already
	}
}

// run steps the replica until the node stops.
func (n *Node) run() {
	defer n.working.Done()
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
		case <-n.arrived:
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
		n.publish()
		timer.Reset(n.untilWake())
	}
}

func (n *Node) now() time.Duration { return time.Since(n.began) }

// untilWake returns how long the replica can wait for its next step.
func (n *Node) untilWake() time.Duration {
	const longest = time.Hour
	if wait := n.wake - n.now(); wait < longest {
		return max(0, wait)
	}
	return longest
}

// step passes an input to the replica and carries out the effects.
func (n *Node) step(in replica.Input) {
	e := n.replica.Step(n.now(), in)
	n.wake = e.Wake
	for i := range e.Write {
		n.logged += int64(len(e.Write[i].Data))
	}
	n.records = append(n.records, e.Write...)
	if e.Sync {
		n.jobs <- job{records: n.records}
		n.records = nil
	}
	if e.Trim > 0 {
		n.trim(e.Trim)
	}
	if e.Save != nil {
		n.save(e.Save)
	}
	for i := range e.Replies {
		reply := e.Replies[i]
		n.calls[reply.Ticket](reply)
		delete(n.calls, reply.Ticket)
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

func (n *Node) trim(number uint64) {
	var keep []string
	for _, s := range n.replica.Node().Snapshots() {
		keep = append(keep, snapshotName(&s))
	}
	n.jobs <- job{trim: number, keep: keep}
}

// wantsSnapshot reports whether the log has outgrown the last snapshot.
func (n *Node) wantsSnapshot() bool {
	return !n.saving && n.logged > max(cmp.Or(n.config.snapshotBytes, leastSnapshotBytes), n.saved)
}

// save writes a snapshot while the replica goes on.
func (n *Node) save(s *replica.SnapshotJob) {
	n.saving, n.logged = true, 0
	n.working.Go(func() {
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
			n.saving, n.saved = false, int64(taken.Size)
			n.step(replica.SnapshotSaved{Index: taken.Last.Index, Size: taken.Size, Checksum: taken.Checksum})
		})
	})
}
