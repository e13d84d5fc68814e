package rafttest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/lab"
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

// serviceStarted is called when a member of a key-value service is ready. The first call starts the clients.
func (c *cluster) serviceStarted(m *member, s *lab.Server) {
	if c.snapshotEvery > 0 {
		c.checker.SnapshotTaken(m.id, 0) // a service takes snapshots without notifying us
	}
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
		c.clients = append(c.clients, client)

		start := func() {
			clerk := s.NewClient(labNode{client.node})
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
	c.note(trace.ClientCall, -1, "", trace.Event{})

	go func() {
		response, outcome := clerk.Do(o)
		c.post(client.node.id, func() {
			o.Response, o.Outcome = response, outcome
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
		o.Kind, o.Version = clients.PutVersion, version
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

	c.recorder.hash.String(fmt.Sprint(o.Client, o.Key, o.Value, o.Response.Value, o.Response.Version,
		o.Response.VersionMismatch))
	c.note(trace.ClientResponse, o.Member, "", trace.Event{})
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

// recordClientMessage records that the request or reply of a client's RPC was sent, delivered or lost, according to
// kind, and injects any faults that wait for that event.
func (c *cluster) recordClientMessage(call *rpcCall, kind trace.Kind) {
	o := call.operation
	switch kind {
	case trace.RequestSent:
		o.Attempts++
		return
	case trace.RequestArrived:
		call.receiverTerm = c.checker.Term(call.to)
		if c.checker.IsLeader(call.to) {
			c.fireTrigger(triggerEvent{faults.OnPropose, call.to, -1})
		}
	case trace.ReplySent:
		o.Member = call.to
		if !o.RepliedLocally {
			c.fireTrigger(triggerEvent{faults.OnApply, call.to, -1})
		}
	case trace.ReplyLost:
	default:
		return
	}
	c.note(trace.ClientRequest, call.to, "", trace.Event{})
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
	var names []string
	for _, id := range ids {
		names = append(names, clients.Name(id-len(c.members)))
	}
	return strings.Join(names, " and ")
}

// checkHistory describes why the clients' history is not linearizable, or returns nil if it finds no violation. If the
// underlying Raft has violated a rule of the Raft paper, that is mentioned.
func (c *cluster) checkHistory() *trace.Finding {
	f := clients.Check(c.history)
	if f != nil {
		c.checker.MentionDeviation(f)
	} else if !clients.IsDecided(c.history) {
		c.undecided = "the history is too complex to check its linearizability."
	}
	return f
}

// explainStuckClient fills in the failure description f for stuckCall, a client request that reached a member at
// arrivalTime and never got a reply.
func (c *cluster) explainStuckClient(f *trace.Finding, stuckCall *rpcCall, arrivalTime time.Duration) {
	name := clients.Name(stuckCall.operation.Client)
	f.Summary = fmt.Sprintf("Client %s got no response in the %.0f seconds after all faults ended.",
		name, (c.now() - c.recovery.start).Seconds())
	f.Steps = []trace.Step{{
		At: arrivalTime, Member: stuckCall.to, Kind: trace.ClientRequest,
		Text: fmt.Sprintf("gets a request from client %s in term %d, and never replies: %v",
			name, stuckCall.receiverTerm, stuckCall.operation),
	}}

	if now := c.checker.Term(stuckCall.to); now != stuckCall.receiverTerm {
		f.Notes = append(f.Notes, fmt.Sprintf("Member %d has since reached term %d.", stuckCall.to, now))
	}
}

// trimAfterViolation removes from run the events and faults after the first non-linearizable response. A run continues
// past that response because its history is checked only at the end.
func trimAfterViolation(run *trace.Run) {
	if run.Finding == nil || run.Finding.Property != clients.Linearizability {
		return
	}

	// The last event is the violation. Move it back to the last step of the explanation.
	violation := run.Events[len(run.Events)-1]
	violation.At = run.Finding.Steps[len(run.Finding.Steps)-1].At
	run.Length = violation.At
	run.Events = slices.DeleteFunc(run.Events, func(e trace.Event) bool { return e.At > violation.At })
	run.Events = append(run.Events, violation)
	run.Faults = slices.DeleteFunc(run.Faults, func(f trace.Fault) bool { return f.From > violation.At })
}
