package simserver

import (
	"cmp"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// memberSet has a bit for each member that a client has dialed.
type memberSet uint64

// endpoints follows which members each real client has dialed, so that no client is left without a healthy one.
type endpoints struct {
	ofClient map[string]*memberSet
	// groupBegan is when the first connection of the current group has come to a port.
	groupBegan time.Time
	// lastNeeded holds for each member when a client without another endpoint has last closed a connection to it.
	lastNeeded map[raft.ID]time.Time
}

// groupTime is the time within which a client with several endpoints dials all of them.
const groupTime = 10 * time.Millisecond

// add notes that a client has dialed a member, and returns the client's set. Connections to ports have no client, but
// those that are opened together are taken to have the same. A client that dials its endpoints one by one thus counts
// as having only one.
func (e *endpoints) add(client string, member raft.ID) *memberSet {
	if client == "" && time.Since(e.groupBegan) > groupTime {
		e.groupBegan = time.Now()
		delete(e.ofClient, client)
	}

	set := cmp.Or(e.ofClient[client], new(memberSet))
	*set |= 1 << member
	e.ofClient[client] = set
	return set
}

// isOnlyEndpoint reports whether the client of x is under test, and has no other member.
func (x *serverConn) isOnlyEndpoint() bool { return x.client != Reliable && *x.dialed == 1<<x.member }

// onlyEndpoints returns the set of members that are the only endpoint of a client. That includes clients that have left
// in the last second, because some connect for each request.
func (c *Cluster) onlyEndpoints() map[raft.ID]bool {
	set := map[raft.ID]bool{}
	for id, closedAt := range c.endpoints.lastNeeded {
		set[id] = time.Since(closedAt) < time.Second
	}
	for x := range c.conns {
		set[x.member] = set[x.member] || x.isOnlyEndpoint()
	}
	return set
}

// CanSpare reports whether all clients can do without a member, which is unreachable: each has another
// endpoint, and other members form a quorum.
func (c *Cluster) CanSpare(member action.Target) (ok bool) {
	c.Locked(func() {
		isNeeded := func(m *Member) bool { return m.id == raft.ID(member) && c.onlyEndpoints()[m.id] }
		hasQuorum := func(m *Member) bool { return m.up && m.view().HasQuorum(0) }
		ok = !slices.ContainsFunc(c.roster.list, isNeeded) && slices.ContainsFunc(c.roster.list, hasQuorum)
	})
	return ok
}
