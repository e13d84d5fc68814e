package rafttest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/lab"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// serviceClient is a client of the key-value service under test. It performs one operation at a time.
type serviceClient struct {
	// node connects the client to the network. Client IDs follow the IDs of the members.
	node      *Node
	versioned bool
	currentOp *clients.Operation
	// observedVersions maps each key to the latest version that this client has read or written.
	observedVersions map[string]uint64
	// recoveryOps counts the operations that the client has started since all faults ended: first a write, then a
	// read of each key.
	recoveryOps int
}

// clientCount is the number of concurrent clients in a test of a key-value service.
const clientCount = 3

// clientKeys are the keys that all clients of a key-value service read and write.
var clientKeys = []string{"x", "y"}

// isService reports whether the run tests a key-value service. That is known once its first member has started.
func (c *cluster) isService() bool { return len(c.clients) > 0 }

// serviceStarted is called when a member of a key-value service is ready. The first call starts the clients.
func (c *cluster) serviceStarted(m *member, s *lab.Server) {
	if len(c.clients) > 0 {
		return
	}

	c.describeSnapshotLimit(m.node.maxRaftState())
	for i := range clientCount {
		client := &serviceClient{
			node:             &Node{cluster: c, id: len(c.members) + i},
			versioned:        s.Versioned(),
			currentOp:        &clients.Operation{Client: i},
			observedVersions: map[string]uint64{},
		}
		client.node.trackGoroutines(func() { progress.Add(1) })
		c.clients = append(c.clients, client)

		start := func() {
			client.node.goroutines.Enter()
			clerk := s.NewClient(labNode{client.node})
			client.node.inspector.attach(clerk.Clerk())
			c.post(client.node.id, func() { c.startOperation(client, clerk) })
		}
		c.after(startDelay(i), func() { go start() }) // staggered, so that random client IDs are reproducible
	}
}

// describeSnapshotLimit rewrites the trace's description of the Snapshots fault to give a limit in bytes. A key-value
// service takes snapshots by log size, not by entry count.
func (c *cluster) describeSnapshotLimit(bytes int) {
	for _, f := range c.plan.Faults {
		if f.Action == faults.Snapshots && c.snapshotEvery > 0 {
			i := slices.IndexFunc(c.recorder.faults, func(r trace.Fault) bool { return r.Number == f.Number })
			c.recorder.faults[i].Text = fmt.Sprintf("maxraftstate is %d", bytes)
		}
	}
}

// startOperation runs client's next operation on clerk, in a new goroutine. When the operation returns, the next one
// is scheduled after a random pause.
func (c *cluster) startOperation(client *serviceClient, clerk lab.Client) {
	// The receiver -1 gives the client a random source that no message uses.
	rng := c.network.newRNG(link{from: client.node.id, to: -1})
	o := c.generateOperation(client, rng)
	client.currentOp = o
	c.history = append(c.history, o)
	text := clients.Name(o.Client) + ": " + o.String()
	o.Called = c.record(&trace.Event{Kind: trace.ClientCalled, Member: -1, Value: text})

	go func() {
		client.node.goroutines.Enter()
		client.node.inspector.callers() // so that it knows this goroutine
		response, outcome := clerk.Do(o)
		c.post(client.node.id, func() {
			o.Response = response
			o.Outcome = outcome
			o.Return = c.now()
			c.operationReturned(client, o)
			thinkTime := time.Duration((0.05 + 0.3*rng()) * float64(c.electionTimeout()))
			c.after(thinkTime, func() { c.startOperation(client, clerk) })
		})
	}()
}

// generateOperation chooses a random read or write for client. Once all faults have ended, it returns one write and
// then only reads. rng returns numbers in [0, 1).
func (c *cluster) generateOperation(client *serviceClient, rng func() float64) *clients.Operation {
	o := &clients.Operation{
		Client: client.node.id - len(c.members), Member: -1, Call: c.now(),
		Key: clientKeys[int(rng()*float64(len(clientKeys)))],
	}
	write := rng() < 0.55
	if c.recovery.start > 0 {
		write = client.recoveryOps == 0
		if client.recoveryOps > 0 {
			o.Key = clientKeys[client.recoveryOps%len(clientKeys)]
		}
		client.recoveryOps++
	}
	if !write {
		return o
	}

	// The length of the history makes the value unique. The space separates appended values.
	o.Value = fmt.Sprintf("%s%d ", clients.Name(o.Client), len(c.history))
	switch version, seen := client.observedVersions[o.Key]; {
	case client.versioned && (seen || c.recovery.start > 0):
		o.Kind = clients.PutVersion
		o.Version = version
	case client.versioned: // the client must read the version first
		o.Value = ""
	case rng() < 0.2:
		o.Kind = clients.Put
	default:
		o.Kind = clients.Append
	}
	return o
}

// operationReturned records the response to client's operation o. It ends the run once every client has completed a
// write and a read of each key after the end of all faults.
func (c *cluster) operationReturned(client *serviceClient, o *clients.Operation) {
	switch {
	case o.Outcome != clients.Completed || o.Response.VersionMismatch:
		delete(client.observedVersions, o.Key)
	case o.Kind == clients.PutVersion:
		client.observedVersions[o.Key] = o.Version + 1
	default:
		client.observedVersions[o.Key] = o.Response.Version
	}

	text := fmt.Sprintf("%s → %s (requests: %d, last reply: member %d)",
		o.Called.Value, o.FormatResult(), o.Attempts, o.Member)
	o.Returned = c.record(&trace.Event{
		Kind: trace.ClientReturned, Member: o.Member, Peer: client.node.id, Since: o.Call, Value: text,
	})
	c.leaderSeen() // in case no message can be read
	for _, m := range c.members {
		c.countSnapshot(m)
	}

	if c.recovery.start == 0 || client.recoveryOps <= len(clientKeys) {
		return
	}
	delete(c.recovery.waitingFor, client.node.id)
	if len(c.recovery.waitingFor) == 0 && !c.finished {
		c.finish(c.checkHistory())
	}
}

// observeClientMessage counts the request or reply of a client's RPC, and injects the faults that wait for it.
func (c *cluster) observeClientMessage(call *rpcCall, kind trace.Kind) {
	switch {
	case kind == trace.RequestSent:
		call.operation.Attempts++
		call.caller.inspector.read(locks.Stack{})
	case kind == trace.RequestArrived && c.checker.IsLeader(call.to):
		c.fireTrigger(faults.OnPropose, call.to, -1)
	case kind == trace.ReplySent && call.arrived < c.now(): // a round trip to another member takes virtual time
		c.fireTrigger(faults.OnApply, call.to, -1)
	case kind == trace.ReplyArrived:
		call.operation.Member = call.to
	}
}

// retryDelay slows down some requests of an operation that has sent very many, so that a client which never waits
// reaches the end of its run. o is nil for a member's request.
func (c *cluster) retryDelay(o *clients.Operation) time.Duration {
	// Most requests stay fast, or else a client with a short timeout could never succeed.
	if o == nil || o.Attempts <= 200 || o.Attempts%11 != 0 {
		return 0
	}
	return 2 * c.electionTimeout()
}

// stuckClient returns the awaited client with the oldest operation, or nil if no client is awaited.
func (c *cluster) stuckClient() (oldest *serviceClient) {
	for _, k := range c.clients {
		if c.recovery.waitingFor[k.node.id] && (oldest == nil || k.currentOp.Call < oldest.currentOp.Call) {
			oldest = k
		}
	}
	return oldest
}

// lastAttempts returns the call of a client's operation, its last request, and the last reply of each member.
func (c *cluster) lastAttempts(k *serviceClient) []*trace.Event {
	isOwn := func(e *trace.Event, kind trace.Kind) bool {
		return e.Kind == kind && e.Member == k.node.id && e.Request.Sent >= k.currentOp.Call
	}

	request := c.recorder.lastMatch(func(e *trace.Event) bool { return isOwn(e, trace.RequestSent) })
	events := []*trace.Event{k.currentOp.Called, k.currentOp.Returned, request}
	for _, m := range c.members {
		isReply := func(e *trace.Event) bool { return isOwn(e, trace.ReplyArrived) && e.Peer == m.id }
		events = append(events, c.recorder.lastMatch(isReply))
		if m.node == nil {
			events = append(events, c.recorder.last(trace.Crashed, m.id))
		}
	}
	return events
}

// lateCommits returns two requests between which the commit index has risen in the second half of the recovery, or nil.
func (c *cluster) lateCommits() []*trace.Event {
	commits := func(e *trace.Event) bool {
		return e.Kind == trace.RequestSent && e.Request.Commit > 0 && c.isLate(e.At)
	}
	last := c.recorder.lastMatch(commits)
	earlier := c.recorder.lastMatch(func(e *trace.Event) bool {
		return commits(e) && e.Member == last.Member && e.Peer == last.Peer && e.Request.Commit < last.Request.Commit
	})
	if earlier == nil {
		return nil
	}
	return []*trace.Event{earlier, last}
}

// hasIdleLeader reports whether the second half of the recovery had a single term, whose leader has committed
// something, and has shown no uncommitted entry of that term. Older entries may have to wait for a new one (§5.4.2).
func (c *cluster) hasIdleLeader() bool {
	lastRequest := func(matches func(*trace.Message) bool) *trace.Event {
		return c.recorder.lastMatch(func(e *trace.Event) bool {
			return e.Kind == trace.RequestSent && e.Request.Readable && c.isLate(e.At) && matches(e.Request)
		})
	}

	last := lastRequest(func(m *trace.Message) bool { return m.Commit > 0 })
	return last != nil && lastRequest(func(m *trace.Message) bool {
		lastIndex := m.Index + len(m.Entries)
		lastTerm := m.EntryTerm
		if len(m.Entries) > 0 {
			lastTerm = m.Entries[len(m.Entries)-1].Term
		}
		return m.Term != last.Request.Term || (lastTerm == m.Term && lastIndex > last.Request.Commit)
	}) == nil
}

// node returns the node of a member or a client, or nil if it is down.
func (c *cluster) node(id int) *Node {
	if id >= len(c.members) {
		return c.clients[id-len(c.members)].node
	}
	return c.members[id].node
}

// isolatedClients returns the node IDs of the clients that partition f isolates along with its target members. It
// returns nil if f is not a partition.
func (c *cluster) isolatedClients(f faults.Fault) (list []int) {
	for i, client := range c.clients {
		// Every other client is isolated. The fault's number decides which ones.
		if f.IsPartition() && (i+f.Number)%2 == 0 {
			list = append(list, client.node.id)
		}
	}
	return list
}

// formatClients returns the names of the clients with the given node IDs: "a and c".
func (c *cluster) formatClients(ids []int) string {
	return strings.Join(lists.Map(ids, func(id int) string { return clients.Name(id - len(c.members)) }), " and ")
}

// checkHistory returns nil unless it finds that the clients' history is not linearizable.
func (c *cluster) checkHistory() *trace.Finding {
	var events []*trace.Event
	for _, o := range clients.Check(c.history) {
		if o.Outcome == clients.Pending {
			events = append(events, o.Called)
		} else {
			events = append(events, o.Returned)
		}
	}
	if len(events) > 0 {
		return trace.NewFinding(trace.Linearizability, events...)
	}

	if !clients.IsDecided(c.history) {
		c.undecided = "the history is too complex to check for linearizability."
	}
	return nil
}
