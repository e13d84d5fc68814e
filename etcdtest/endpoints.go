package etcdtest

import (
	"testing/synctest"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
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
	if c.ports == nil {
		var err error
		if c.ports, err = c.sim.Listen(simserver.ListenConfig{NextClientName: c.nextClientName}); err != nil {
			c.t.Fatalf("etcdtest: Endpoints: %v", err)
		}
	}
	return c.ports.URLs()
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
