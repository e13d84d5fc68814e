package replica_test

import (
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// A leader that removes itself sets Effects.Removed after notifying the followers and the client. No other member
// sets it.
func TestRemovesItself(t *testing.T) {
	c := newCluster(3, nil)
	c.settle()
	c.elect(c.members[0])
	c.step(c.members[0], replica.Reconfigure{Ticket: 1, Change: replica.Change{Remove: []raft.ID{1}}})
	c.settle()
	if r, ok := c.replies[1]; !ok || r.Err != nil || c.failure != "" {
		t.Errorf("the removal got %+v; %s", r, c.failure)
	}

	for i, m := range c.members {
		if m.removed != (i == 0) {
			t.Errorf("S%d stops: %t", m.id, m.removed)
		}
	}
}

// Once the joint configuration is committed, the next leader completes the change. So it must not be refused.
func TestJointChangeIsNotRefused(t *testing.T) {
	c := newCluster(5, nil)
	c.settle()
	old := c.members[0]
	c.elect(old)
	c.step(old, replica.Reconfigure{Ticket: 1, Change: replica.Change{Remove: []raft.ID{4, 5}}})
	for !old.replica.Members().Joint() {
		for _, m := range c.members {
			if m.busy {
				c.sync(m)
			}
		}
		c.deliver(0)
	}

	c.inflight = nil
	for _, m := range c.members[2:] {
		m.now += 110 * millisecond // they no longer hear from a leader
	}

	c.elect(c.members[1])
	if members := old.replica.Members(); len(members.Members()) != 3 || c.replies[1].Err != nil || c.failure != "" {
		t.Errorf("the members are %v, and the change got the error %v; %s", members, c.replies[1].Err, c.failure)
	}
}
