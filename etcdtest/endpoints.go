package etcdtest

import (
	"testing/synctest"

	"github.com/castaway-kv/castaway/raft"
)

// Endpoint returns the URL at which other processes can connect to the cluster's first member.
func (c *Cluster) Endpoint() string {
	c.t.Helper()
	return c.Endpoints()[0]
}

// Endpoints returns a local URL for each member, for programs in other processes: gRPC, and JSON over HTTP. They need
// real time, so Endpoints fails the test in a bubble of testing/synctest.
//
// For such programs, Check covers only the responses that the cluster sent, not which of them arrived.
func (c *Cluster) Endpoints() []string {
	c.t.Helper()
	if inBubble() {
		c.t.Fatal("etcdtest: Endpoints: programs in other processes need real time: " +
			"call New and Endpoints outside of synctest.Test and etcdtest.Run")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for id := raft.ID(len(c.ports) + 1); int(id) <= c.members; id++ {
		p, err := c.sim.Member(id).Open(c.ctx, "127.0.0.1:0", c.nextClientName)
		if err != nil {
			c.t.Fatalf("etcdtest: Endpoints: %v", err)
		}
		c.ports = append(c.ports, p)
	}
	var urls []string
	for _, p := range c.ports {
		urls = append(urls, p.URL)
	}
	return urls
}

// nextClientName allocates a client name, such as "c3", for a new connection from another process.
func (c *Cluster) nextClientName() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clients++
	return clientName(c.clients)
}

// inBubble reports whether it is called in a bubble of testing/synctest.
func inBubble() (inside bool) {
	defer func() { inside = recover() == nil }()
	synctest.Wait() // panics outside
	return true
}
