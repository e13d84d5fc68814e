package standalone

import (
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// maxSleep bounds the delay of the node's timer, because the replica may have no deadline at all.
const maxSleep = time.Hour

// While there are leases, the replica is stepped every tickInterval. So a longer gap than maxClockStep between two
// steps means that the node was stalled, by a long write or by the operating system.
const tickInterval, maxClockStep = 100 * time.Millisecond, 200 * time.Millisecond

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
	defer n.endStreams()
	for {
		select {
		case <-n.stopped:
			return
		case <-n.timer.C:
		}

		n.locked(func() {
			// The timer has expired. This makes the step set it again.
			n.wakeAt = raft.Never
			n.step(replica.Wake{})
		})
	}
}

// wakeBy makes the timer fire no later than deadline.
func (n *Node) wakeBy(now, deadline time.Duration) {
	if n.hasLeases() {
		deadline = min(deadline, now+tickInterval)
	}
	// raft.Never means that the timer is not running. If it is long overdue, the wall clock may have jumped.
	if deadline < n.wakeAt || n.wakeAt == raft.Never || n.wakeAt < now-maxClockStep {
		n.wakeAt = min(deadline, now+maxSleep)
		n.timer.Reset(n.wakeAt - now)
	}
}

func (n *Node) hasLeases() bool { return n.replica.Machine().Leases().Len() > 0 }

// advanceClock returns the replica's time for a new step. That time stands still during a stall, because clients can't
// renew their leases then. It never runs fast, so no lease expires early.
//
// With Config.KeepDeadlines, stalls count. So does the time that only the wall clock shows, as when a laptop sleeps.
func (n *Node) advanceClock() time.Duration {
	if n.config.KeepDeadlines {
		now := time.Now()
		wall := now.Round(0) // without the monotonic reading
		n.wallElapsed += max(0, wall.Sub(n.lastWall))
		n.lastWall = wall
		return max(now.Sub(n.startTime), n.wallElapsed)
	}

	now := time.Since(n.startTime) - n.stalled
	if excess := now - n.clock - maxClockStep; excess > 0 && n.hasLeases() {
		n.stalled += excess
		now -= excess
	}
	n.clock = now
	return now
}

// step passes an input to the replica, and carries out the resulting work, such as WAL writes and client replies. The
// caller must hold n.mu. The effects are valid until the next step.
func (n *Node) step(in replica.Input) *replica.Effects {
	now := n.advanceClock()
	isDue := n.config.KeepDeadlines && n.hasDueProposals(now)
	e := n.replica.Step(now, in)
	if isDue {
		n.expiryIndex = n.replica.Node().Last().Index
	}
	n.wakeBy(now, e.Wake)
	n.publishStatus() // before any reply, so that the status is never behind an acknowledged write

	for i := range e.Write {
		n.logBytes += int64(len(e.Write[i].Data))
		n.unsyncedBytes += int64(len(e.Write[i].Data))
	}
	n.unwritten = append(n.unwritten, e.Write...)
	if e.Sync {
		// This never blocks, because one sync is outstanding at most.
		n.jobs <- n.unwritten
		n.unwritten = nil
	}
	if e.Save != nil {
		n.beginSnapshot(e.Save)
	}

	for i := range e.Replies {
		if w, ok := n.waiting[e.Replies[i].Ticket]; ok {
			w.replies <- e.Replies[i]
			n.ahead.add(w.load, -1)
			delete(n.waiting, e.Replies[i].Ticket)
		}
	}
	for i := range e.WatchResponses {
		if s := n.streams[e.WatchResponses[i].Stream]; s != nil {
			// This never blocks, because the replica has credit for only as many responses as the channel holds.
			s.responses <- e.WatchResponses[i].Response
		}
	}
	if len(e.Applied) > 0 {
		n.reportProgress()
	}

	if e.Violation != nil {
		n.fail(fmt.Errorf("server: a bug, please report it: %w", e.Violation))
	}
	return e
}
