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
