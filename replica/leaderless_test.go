package replica_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// leaderlessRequests are requests of every kind that needs a leader, each with the error that etcd
// returns if there is none for long enough.
var leaderlessRequests = []struct {
	request kv.Request
	err     error
}{
	{put("x", "1"), kv.ErrDeadlineExceeded},
	{kv.LeaseGrantRequest{ID: 7, TTL: 100}, kv.ErrDeadlineExceeded},
	{kv.CompactRequest{Revision: 1}, kv.ErrDeadlineExceeded},
	{getX(), kv.ErrTimeout},
	{kv.LeaseKeepAliveRequest{ID: 7}, kv.ErrNoLeader},
	{kv.LeaseTimeToLiveRequest{ID: 7}, kv.ErrNoLeader},
}

// sendAll sends all leaderlessRequests to a member. Their tickets are their numbers from 1.
func sendAll(c *cluster, m *member) {
	for i, x := range leaderlessRequests {
		c.step(m, replica.Request{Ticket: uint64(i + 1), Request: x.request})
	}
}

// runIsolated runs a member's timers until the given time, dropping all messages.
func runIsolated(c *cluster, m *member, until time.Duration) {
	for m.wake <= until {
		m.now = m.wake
		c.step(m, replica.Wake{})
		if m.busy {
			c.sync(m)
		}
		c.inflight = nil
	}
	m.now = until
}

// A request waits for a leader as long as in etcd, and then gets etcd's error.
func TestRequestsTimeOutWithoutLeader(t *testing.T) {
	c := newCluster(3, nil)
	m := c.members[0]
	sendAll(c, m)
	const timeout = 5*time.Second + 2*100*time.Millisecond
	runIsolated(c, m, timeout-1)
	if len(c.replies) > 0 {
		t.Errorf("replied too early: %+v", c.replies)
	}

	runIsolated(c, m, timeout)
	for i, x := range leaderlessRequests {
		if r, ok := c.replies[uint64(i+1)]; !ok || !errors.Is(r.Err, x.err) {
			t.Errorf("%v got %+v, want %v", x.request, r, x.err)
		}
	}

	c.settle()
	if len(c.applied) > 0 || c.failure != "" {
		t.Errorf("applied: %v; %s", c.applied, c.failure)
	}
}

// Waiting requests proceed in order once a leader is elected, whether it is this member or another.
func TestWaitingRequestsResume(t *testing.T) {
	for _, leader := range []int{0, 1} {
		c := newCluster(3, nil)
		sendAll(c, c.members[0])
		c.settle()
		c.elect(c.members[leader])
		for range 3 { // the followers learn what is committed
			c.members[leader].now = c.members[leader].wake
			c.step(c.members[leader], replica.Wake{})
			c.settle()
		}

		for i, x := range leaderlessRequests {
			if r, ok := c.replies[uint64(i+1)]; !ok || r.Err != nil {
				t.Errorf("S%d leads: %v got %+v", leader+1, x.request, r)
			}
		}
		if c.failure != "" {
			t.Error(c.failure)
		}
	}
}

// A request whose client has given up is not passed to a later leader.
func TestClientGivesUp(t *testing.T) {
	c := newCluster(3, nil)
	m := c.members[0]
	c.step(m, replica.Request{Ticket: 1, Request: put("x", "1"), Timeout: 50 * time.Millisecond})
	c.step(m, replica.Request{Ticket: 2, Request: put("x", "2"), Timeout: time.Minute})
	runIsolated(c, m, 50*time.Millisecond)
	c.elect(m)
	if _, replied := c.replies[1]; replied || c.replies[2].Response == nil || m.replica.Store().Revision() != 2 {
		t.Errorf("replies %+v, revision %d", c.replies, m.replica.Store().Revision())
	}
	if c.failure != "" {
		t.Error(c.failure)
	}
}

// The time without a leader counts toward a read's timeout, whether that is the client's or etcd's default.
func TestWaitForLeaderCountsTowardTimeout(t *testing.T) {
	const defaultTimeout = 5*time.Second + 2*100*time.Millisecond
	for _, test := range []struct{ timeout, deadline time.Duration }{{time.Second, time.Second}, {0, defaultTimeout}} {
		c := newCluster(3, nil)
		m := c.members[0]
		c.step(m, replica.Request{Ticket: 1, Request: getX(), Timeout: test.timeout})
		runIsolated(c, m, test.deadline-30*time.Millisecond)

		// S2 leads, but never confirms the read. The follower notices the deadline at its next retry, after 100 ms.
		for range 3 {
			c.step(m, replica.Receive{From: 2, Message: &raft.Ping{Term: 1}})
			runIsolated(c, m, m.now+50*time.Millisecond)
		}
		if r := c.replies[1]; !errors.Is(r.Err, kv.ErrTimeout) {
			t.Errorf("with the timeout %v, the read has the reply %+v after %v", test.timeout, r, m.now)
		}
	}
}

// A member that does not forward requests refuses them at once, as in the paper (§8).
func TestPaperRefusesAtOnce(t *testing.T) {
	config := newCluster(3, nil).config(1)
	config.Raft.Options = raft.PaperOptions()
	r, _, err := replica.Open(config, replica.DiskContents{})
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range leaderlessRequests {
		e := r.Step(0, replica.Request{Ticket: 1, Request: x.request})
		if len(e.Replies) != 1 || !errors.Is(e.Replies[0].Err, kv.ErrNoLeader) {
			t.Errorf("%v got %+v", x.request, e.Replies)
		}
	}
}

// A watch that needs a leader is refused without one, and ends after three election timeouts
// without one. Other watches are silent.
func TestWatchNeedsLeader(t *testing.T) {
	c := newCluster(3, nil)
	m := c.members[0]
	var received []replica.WatchResponse
	step := func(in replica.Input) {
		c.step(m, in)
		received = append(received, c.watched...)
	}

	open := func(stream uint64, needs bool) {
		step(replica.WatchCreate{Stream: stream, Create: watch.CreateRequest{Span: kv.Span{Key: "x"}}, RequireLeader: needs})
		step(replica.WatchCredit{Stream: stream, N: 10})
	}

	check := func(when string, want ...replica.WatchResponse) {
		t.Helper()
		if fmt.Sprint(received) != fmt.Sprint(want) {
			t.Errorf("%s: received %v, want %v", when, received, want)
		}
		received = nil
	}

	refusal := watch.Response{ID: watch.NoID, Created: true, Canceled: true, Reason: kv.ErrNoLeader.Error()}
	created := watch.Response{Revision: 1, Created: true}
	open(1, true)
	open(2, false)
	check("without a leader", replica.WatchResponse{Stream: 1, Response: refusal}, replica.WatchResponse{Stream: 2, Response: created})

	leader := c.members[1]
	c.settle()
	c.elect(leader)
	open(3, true)
	check("with a leader", replica.WatchResponse{Stream: 3, Response: created})

	c.inflight = nil
	for m.replica.Node().Leader() != 0 {
		m.now = m.wake
		step(replica.Wake{})
	}

	lost := m.now
	for m.wake < lost+300*time.Millisecond {
		m.now = m.wake
		step(replica.Wake{})
	}
	check("for less than three election timeouts")

	m.now = lost + 300*time.Millisecond
	step(replica.Wake{})
	check("after them", replica.WatchResponse{Stream: 3, Response: watch.Response{ID: watch.NoID, Canceled: true, Reason: kv.ErrNoLeader.Error()}})
	m.now = m.wake
	if c.failure != "" {
		t.Error(c.failure)
	}
}
