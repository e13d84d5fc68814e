package replica

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
)

// As in etcd, a member that knows no leader queues client requests until one is elected, if forwarding is enabled.
// Raft has not seen a queued request, so failing it is always safe.

// leaderlessState holds the requests and timers of a member that has no known leader.
type leaderlessState struct {
	// requests holds the client requests that wait for a leader to be elected, oldest first.
	requests []waitingRequest
	// streams lists the IDs of the watch streams that require a leader, in ascending order.
	streams []uint64
	// since is when the member lost its leader. It is valid if noLeader is set.
	since    time.Duration
	noLeader bool
}

// waitingRequest is a request that waits for a leader.
type waitingRequest struct {
	Request
	// deadline is when the request is dropped if there is still no leader.
	deadline time.Duration
	// clientTimesOut is set if the client gives up at the request's deadline, so that no timeout error is sent.
	clientTimesOut bool
}

// knowsLeader reports whether there is a leader to which this member can pass requests.
func (r *Replica) knowsLeader() bool { return r.node.Leader() != 0 }

// requestTimeout is how long a request waits for a leader, or a read without a Timeout for its confirmation:
// as in etcd, 5 s plus two election timeouts.
func (r *Replica) requestTimeout() time.Duration {
	return 5*time.Second + 2*r.config.Raft.MinElectionTimeout
}

// awaitLeader queues a request until there is a leader or the request times out.
func (r *Replica) awaitLeader(now time.Duration, in Request) {
	x := waitingRequest{Request: in, deadline: now + r.requestTimeout()}
	if in.Timeout > 0 && in.Timeout < r.requestTimeout() {
		x.deadline = now + in.Timeout
		x.clientTimesOut = true
	}
	r.leaderless.requests = append(r.leaderless.requests, x)
}

// serveWaiting submits the client requests that were queued while no leader was known. If there is still no leader, it
// drops the requests that have timed out.
func (r *Replica) serveWaiting(now time.Duration) {
	list := r.leaderless.requests
	if len(list) == 0 {
		return
	}

	if r.knowsLeader() {
		r.leaderless.requests = nil
		for _, x := range list {
			x.Timeout = max(x.deadline-now, time.Nanosecond) // the wait counts
			r.submit(now, x.Request)
		}
		return
	}

	r.leaderless.requests = slices.DeleteFunc(list, func(x waitingRequest) bool {
		if x.deadline <= now && !x.clientTimesOut {
			r.refuse(x.Ticket, leaderTimeoutError(x.Request.Request))
		}
		return x.deadline <= now
	})
}

// leaderTimeoutError returns etcd's error for a request that timed out while waiting for a leader.
func leaderTimeoutError(request kv.Request) error {
	switch {
	case needsLeader(request):
		return kv.ErrNoLeader
	case IsRead(request):
		return kv.ErrTimeout
	}
	return kv.ErrDeadlineExceeded
}

// cancelLeaderlessWatches cancels the streams that require a leader after three election timeouts without one. etcd
// waits as long, because recreating all watches costs more than a short delay.
func (r *Replica) cancelLeaderlessWatches(now time.Duration) {
	l := &r.leaderless
	if r.knowsLeader() {
		l.noLeader = false
		return
	}

	if !l.noLeader {
		l.noLeader = true
		l.since = now
	}
	if now < r.watchCancelTime() {
		return
	}

	// The deadline stays in the past until the following steps have canceled the rest.
	n := min(len(l.streams), int(r.machine.Budget()))
	for _, id := range l.streams[:n] {
		r.findStream(id).Close()
		end := watch.Response{ID: watch.NoID, Canceled: true, Reason: kv.ErrNoLeader.Error()}
		r.out.WatchResponses = append(r.out.WatchResponses, WatchResponse{id, end})
	}
	l.streams = l.streams[n:]
}

// addStream records that a watch stream requires a leader.
func (l *leaderlessState) addStream(id uint64) {
	if i, found := slices.BinarySearch(l.streams, id); !found {
		l.streams = slices.Insert(l.streams, i, id)
	}
}

// removeStream forgets a closed watch stream.
func (l *leaderlessState) removeStream(id uint64) {
	if i, found := slices.BinarySearch(l.streams, id); found {
		l.streams = slices.Delete(l.streams, i, i+1)
	}
}

// watchCancelTime returns when this leaderless member will cancel the watch streams that set RequireLeader.
func (r *Replica) watchCancelTime() time.Duration {
	if !r.leaderless.noLeader || len(r.leaderless.streams) == 0 {
		return raft.Never
	}
	return r.leaderless.since + 3*r.config.Raft.MinElectionTimeout
}

// leaderlessDeadline returns the earliest timeout of a request or stream that waits for a leader.
func (r *Replica) leaderlessDeadline() time.Duration {
	next := r.watchCancelTime()
	for i := range r.leaderless.requests {
		next = min(next, r.leaderless.requests[i].deadline)
	}
	return next
}
