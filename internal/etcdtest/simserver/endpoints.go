package simserver

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// endpoints follows which members each real client has dialed, so that no client is left without a healthy one. A set
// of members has a bit for each.
type endpoints struct {
	ofClient map[string]uint64
	// clientsWith counts the clients that have each set.
	clientsWith map[uint64]int
	// groupBegan is when the first connection of the current group has come to a port.
	groupBegan time.Time
}

// groupTime is the time within which a client with several endpoints dials all of them.
const groupTime = 10 * time.Millisecond

// add notes that a client has dialed a member. Connections to ports have no client, but those that are opened together
// are taken to have the same. A client that dials its endpoints one by one thus counts as having only one.
func (e *endpoints) add(client string, member raft.ID) {
	if client == "" && time.Since(e.groupBegan) > groupTime {
		e.groupBegan = time.Now()
		delete(e.ofClient, client)
	}

	e.clientsWith[e.ofClient[client]]--
	e.ofClient[client] |= 1 << member
	e.clientsWith[e.ofClient[client]]++
}

// isOnly reports whether some client has no other endpoint than member.
func (e *endpoints) isOnly(member raft.ID) bool { return e.clientsWith[1<<member] > 0 }

// CanSpare reports whether all clients can do without the named member, which is unreachable: each has another
// endpoint, and other members form a quorum.
func (c *Cluster) CanSpare(name string) (ok bool) {
	c.Observe(func(*raftsim.World) {
		isNeeded := func(m *Member) bool { return raft.Name(m.id) == name && c.endpoints.isOnly(m.id) }
		hasQuorum := func(m *Member) bool { return m.up && m.view().HasQuorum(0) }
		ok = !slices.ContainsFunc(c.roster.list, isNeeded) && slices.ContainsFunc(c.roster.list, hasQuorum)
	})
	return ok
}
