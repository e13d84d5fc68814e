package replica

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Without a known leader, a member that forwards requests keeps them until there is one, as etcd's
// members do. None of them has been passed to the core, so that each can still be refused.

// leaderless is what a member does while it knows no leader.
type leaderless struct {
	// requests wait for a leader, in the order of their arrival.
	requests []waitingRequest
	// since is when the member stopped to know a leader. It is valid if lost is set.
	since time.Duration
	lost  bool
}

// waitingRequest is a request that waits for a leader.
type waitingRequest struct {
	Request
	// until is when it is given up. Its client has given up before that if abandoned is set.
	until     time.Duration
	abandoned bool
}

// knowsLeader reports whether there is a leader to which this member can pass requests.
func (r *Replica) knowsLeader() bool { return r.node.Leader() != 0 }

// patience is how long a request waits for a leader: in etcd, 5 s for its work, and two election
// time-outs.
func (r *Replica) patience() time.Duration {
	return 5*time.Second + 2*r.config.Raft.MinElectionTimeout
}

// awaitLeader keeps a request until there is a leader, or until the client or the member has
// waited long enough.
func (r *Replica) awaitLeader(now time.Duration, in Request) {
	x := waitingRequest{Request: in, until: now + r.patience()}
	if in.Timeout > 0 && in.Timeout < r.patience() {
		x.until, x.abandoned = now+in.Timeout, true
	}
	r.leaderless.requests = append(r.leaderless.requests, x)
}

// serveWaiting passes the waiting requests on if there is a leader, and otherwise gives up those
// that have waited long enough.
func (r *Replica) serveWaiting(now time.Duration) {
	list := r.leaderless.requests
	if len(list) == 0 {
		return
	}
	if r.knowsLeader() {
		r.leaderless.requests = nil
		for _, x := range list {
			r.pass(now, x.Request)
		}
		return
	}
	r.leaderless.requests = slices.DeleteFunc(list, func(x waitingRequest) bool {
		if x.until <= now && !x.abandoned {
			r.reply(Reply{Ticket: x.Ticket, Err: noLeaderInTime(x.Request.Request)})
		}
		return x.until <= now
	})
}

// noLeaderInTime returns the error with which etcd gives up a request that has found no leader.
func noLeaderInTime(request kv.Request) error {
	switch {
	case question(request) != "":
		return kv.ErrNoLeader
	case isRead(request):
		return kv.ErrTimeout
	}
	return kv.ErrDeadlineExceeded
}

// endWatches ends the streams that need a leader if there has been none for three election time-outs.
// etcd waits as long, because a client that opens all its watches again costs more than a short wait.
func (r *Replica) endWatches(now time.Duration) {
	l := &r.leaderless
	if r.knowsLeader() {
		l.lost = false
		return
	}
	if !l.lost {
		l.lost, l.since = true, now
	}
	if now < r.watchesEnd() {
		return
	}
	for _, s := range slices.Clone(r.streams) {
		if s.needsLeader {
			r.unwatch(WatchClose{s.number})
			end := watch.Response{ID: watch.NoID, Canceled: true, Reason: kv.ErrNoLeader.Error()}
			r.out.WatchResponses = append(r.out.WatchResponses, WatchResponse{s.number, end})
		}
	}
}

// watchesEnd returns when the streams that need a leader end unless there is one.
func (r *Replica) watchesEnd() time.Duration {
	if !r.leaderless.lost || !slices.ContainsFunc(r.streams, func(s stream) bool { return s.needsLeader }) {
		return never
	}
	return r.leaderless.since + 3*r.config.Raft.MinElectionTimeout
}

// endOfWaiting returns when something that waits for a leader is given up next.
func (r *Replica) endOfWaiting() time.Duration {
	next := r.watchesEnd()
	for i := range r.leaderless.requests {
		next = min(next, r.leaderless.requests[i].until)
	}
	return next
}

// never is later than any moment.
const never = time.Duration(1<<63 - 1)
