package replica_test

import (
	"errors"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/replica"
)

// A request is authorized where and when it is executed: a write in the order of the log, and a keep-alive at the leader.
func TestAuthorizationFollowsTheLog(t *testing.T) {
	c := newCluster(3, nil)
	c.settle()
	leader, follower := c.members[0], c.members[1]
	c.elect(leader)
	root := auth.Caller{Credential: auth.Certificate, User: "root"}
	alice := auth.Caller{Credential: auth.Certificate, User: "alice"}
	var want []error

	send := func(m *member, caller auth.Caller, r kv.Request, err error) {
		want = append(want, err)
		c.step(m, replica.Request{Ticket: uint64(len(want)), Request: r, Caller: caller})
	}

	for _, r := range []kv.AuthRequest{
		{Action: kv.UserAdd, User: "root"},
		{Action: kv.UserGrantRole, User: "root", Role: "root"},
		{Action: kv.UserAdd, User: "alice"},
		{Action: kv.UserGrantRole, User: "alice", Role: "root"},
		{Action: kv.AuthEnable},
	} {
		send(leader, auth.Caller{}, r, nil)
	}

	send(leader, auth.Caller{}, put("x", "anonymous"), auth.ErrUserEmpty) // authentication is not enabled yet
	send(leader, alice, kv.LeaseGrantRequest{ID: 1, TTL: 100}, nil)
	send(leader, alice, kv.PutRequest{Key: "x", Value: "allowed", Lease: 1}, nil)
	c.settle()
	send(leader, root, kv.AuthRequest{Action: kv.UserRevokeRole, User: "alice", Role: "root"}, nil)
	send(follower, alice, put("x", "revoked"), auth.ErrPermissionDenied) // she still has the role there
	c.settle()
	send(follower, alice, getX(), auth.ErrPermissionDenied)
	send(follower, alice, kv.RangeRequest{Key: "x", Serializable: true}, auth.ErrPermissionDenied)
	send(follower, alice, kv.LeaseKeepAliveRequest{ID: 1}, auth.ErrPermissionDenied)
	send(follower, root, kv.LeaseKeepAliveRequest{ID: 1}, nil)
	c.settle()
	for i, err := range want {
		if got, ok := c.replies[uint64(i+1)]; !ok || !errors.Is(got.Err, err) {
			t.Errorf("request %d got %+v, want the error %v", i+1, got, err)
		}
	}

	for _, m := range c.members {
		if m.replica.Store().Revision() != 2 || m.replica.Machine().Hash() != leader.replica.Machine().Hash() {
			t.Errorf("S%d is at revision %d, or differs from the leader; %s", m.id, m.replica.Store().Revision(), c.failure)
		}
	}

	for stream, caller := range []auth.Caller{root, alice, {}} {
		c.step(follower, replica.WatchCreate{Stream: uint64(stream + 1), Caller: caller, Create: watch.CreateRequest{Span: kv.Prefix("")}})
		c.step(follower, replica.WatchCredit{Stream: uint64(stream + 1), N: 1})
		if len(c.watched) != 1 || c.watched[0].Response.Canceled != (caller != root) {
			t.Errorf("a watch of %+v gets %+v", caller, c.watched)
		}
	}
}
