package rafttest

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// rpcCall is an RPC in the simulated network, from its request to its reply.
type rpcCall struct {
	number   int
	from, to int
	method   string
	args     []byte
	// caller is the Node that sent the request. If the sender restarts, caller remains the old, crashed Node.
	caller *Node
	// result receives the gob-encoded reply, or nil if none arrives.
	result         chan []byte
	request, reply *trace.Message
	// senderCode and handlerCode are lines of the code under test, if they are known.
	senderCode, handlerCode []string
	arrived                 time.Duration
	isDuplicate             bool
	// diskHashOnArrival is a hash of the receiver's saved state when the request arrived.
	diskHashOnArrival uint64
	// unsaved is set if that state was still the same when the receiver replied.
	unsaved bool
	// operation is the client operation for which the RPC was sent. It is nil for an RPC between members.
	operation *clients.Operation
}

// handledCall is an RPC whose handler has returned.
type handledCall struct {
	call  *rpcCall
	node  *Node
	value any
	reply []byte
	code  []string
}

// network holds the state that determines the delay and loss of messages.
type network struct {
	callCount int
	// bytes estimates the size of all requests so far, which the trace keeps in memory.
	bytes    int
	seedHash mix.Hash
	// linkCounts counts the random generators created for each link (one direction between two nodes). The count seeds
	// the next generator, so an extra message on one link does not change the random choices on others.
	linkCounts    map[link]uint64
	plannedFaults []faults.Fault
	activeFaults  []*activeFault
	// staleRequests holds the first request of each RPC type to each member, to be redelivered once its term has
	// passed.
	staleRequests []*rpcCall
	// rejections counts how often each rejection was sent.
	rejections map[rejection]int
}

// rejection identifies the equal rejections of a request in one period, which is as long as an election timeout.
type rejection struct{ from, to, term, index, period int }

// link is one direction between two nodes, for either requests or replies. Each link has its own random choices.
type link struct {
	from, to int
	reply    bool
}

// compareCalls orders RPCs by sender, receiver, method and arguments, which is independent of goroutine scheduling.
func compareCalls(a, b *rpcCall) int {
	return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to), cmp.Compare(a.method, b.method),
		bytes.Compare(a.args, b.args))
}

// newRNG returns a generator of numbers in [0, 1) for the next message from l's sender to l's receiver.
func (n *network) newRNG(l link) func() float64 {
	n.linkCounts[l]++
	h := n.seedHash
	// The numbers depend only on the seed, the link and its count, so traffic on other links does not change them.
	h.Word(uint64(l.from)<<32 | uint64(l.to)<<1)
	if l.reply {
		h.Word(1)
	}
	h.Word(n.linkCounts[l])
	return func() float64 {
		h.Word(0)
		return fraction(h)
	}
}

// fraction maps a hash to [0, 1), using the 53 bits of precision that a float64 has.
func fraction(h mix.Hash) float64 { return float64(h.Sum()>>11) / (1 << 53) }

// callEncoded sends an RPC to member peer and waits for the reply. args and reply are gob-encoded. reply is nil if
// none arrived.
func (n *Node) callEncoded(peer int, method string, args []byte) (reply []byte) {
	method, stack := locks.CutCaller(method)
	method = method[strings.LastIndexByte(method, '.')+1:]
	c := &rpcCall{from: n.id, to: peer, method: method, args: args, caller: n, result: make(chan []byte, 1)}
	if n.inspector != nil {
		c.senderCode = failure.Lines(stack)
	}

	n.cluster.mu.Lock()
	dead := n.crashed
	if !dead {
		n.cluster.newCalls = append(n.cluster.newCalls, c)
	}
	n.cluster.mu.Unlock()

	if dead {
		time.Sleep(time.Second) // a retry loop must not stall virtual time
		return nil
	}
	n.cluster.wakeLoop()
	return <-c.result
}

// sendRequest traces call's request, checks it against Raft's rules, and schedules its delivery or loss.
func (c *cluster) sendRequest(call *rpcCall) {
	c.network.callCount++
	call.number = c.network.callCount
	// The trace keeps every request in memory, so a flood of them ends the run without a verdict.
	const maxBytes, overhead = 20 << 20, 300
	if c.network.bytes += len(call.args) + overhead; c.network.bytes > maxBytes {
		c.finished = true
		c.undecided = "the requests add up to more than 20 MB. Check for a request that is resent without waiting."
	}
	if call.caller.crashed {
		c.failCall(call)
		return
	}

	// The IDs of clients follow those of the members.
	if client := call.from - len(c.members); client >= 0 {
		call.operation = c.clients[client].currentOp
	}
	call.request = &trace.Message{Class: message.OtherRPC, Method: call.method, Sent: c.now()}
	args := c.newArgumentsFor(call.method)
	switch {
	case args == nil || gobDecode(call.args, args) != nil:
	case call.operation != nil:
		call.request.Value = args
	default:
		call.request.Value = c.decode(args)
		call.request.Message = message.ReadRequest(call.method, call.request.Value)
	}

	c.noteUnreadable(call.request)
	c.noteActivity(call)
	c.observeRequest(call)
	c.recordMessage(call, trace.RequestSent)
	c.keepForReplay(call)

	rng := c.network.newRNG(link{from: call.from, to: call.to})
	delay, dropped := c.route(call, false, rng)
	delay += c.retryDelay(call.operation)
	if dropped {
		c.after(delay, func() {
			c.recordMessage(call, trace.RequestLost)
			c.failCall(call)
		})
		return
	}
	c.after(delay, func() { c.deliverRequest(call) })

	if again, ok := c.duplicateDelay(rng); ok && call.operation == nil {
		c.deliverDuplicate(*call, delay+again)
	}
}

// deliverDuplicate delivers a copy of a request after a delay. Nobody waits for its reply.
func (c *cluster) deliverDuplicate(call rpcCall, delay time.Duration) {
	call.isDuplicate = true
	c.after(delay, func() { c.deliverRequest(&call) })
}

// failCall simulates an RPC timeout: after a random delay, call returns to its sender without a reply.
func (c *cluster) failCall(call *rpcCall) {
	if call.isDuplicate {
		// The sender waits only for the original.
		return
	}
	rng := c.network.newRNG(link{from: call.from, to: call.to, reply: true})
	c.after(time.Duration(rng()*float64(c.electionTimeout()/4)), func() { call.result <- nil })
}

// deliverRequest runs the RPC handler of call's receiver in a new goroutine. If the receiver is down or partitioned
// from the sender, the call fails instead.
func (c *cluster) deliverRequest(call *rpcCall) {
	m := c.members[call.to]
	if m.raft == nil || c.partitioned(call.from, call.to) {
		c.recordMessage(call, trace.RequestLost)
		c.failCall(call)
		return
	}

	c.recordMessage(call, trace.RequestArrived)
	node := m.node
	node.pendingCalls[call] = true
	call.arrived = c.now()
	call.diskHashOnArrival = m.diskHash()

	go func() {
		node.goroutines.Enter()
		h := handledCall{call: call, node: node}
		h.code = node.inspector.call(call.method, func() { h.value, h.reply = m.handle(call.method, call.args) })

		c.mu.Lock()
		c.newReplies = append(c.newReplies, h)
		c.mu.Unlock()
		c.wakeLoop()
	}()
}

// sendReply traces the RPC reply in h, checks it against Raft's rules, and schedules its delivery or loss.
func (c *cluster) sendReply(h handledCall) {
	call := h.call
	waiting := h.node.pendingCalls[call]
	if !waiting && (h.node.crashed || h.reply == nil || call.operation != nil) {
		return // the call has already been aborted, and its reply says nothing about a running member's log
	}
	delete(h.node.pendingCalls, call)
	if h.node.crashed || h.reply == nil {
		c.failCall(call)
		return
	}

	// Without crashes, persistence is not checked, so everything counts as saved.
	call.unsaved = !c.noCrashes && c.members[call.to].diskHash() == call.diskHashOnArrival
	call.reply = &trace.Message{Value: h.value}
	call.handlerCode = h.code
	if call.operation == nil {
		call.reply.Value = c.decode(h.value)
		call.reply.Message = message.ReadReply(call.method, &call.request.Message, call.reply.Value)
		c.noteUnreadable(call.reply)
	}
	e := c.recordMessage(call, trace.ReplySent)
	if call.operation == nil {
		c.observeReply(call, e)
	}

	if !waiting { // a partition has already made the call fail
		c.recordMessage(call, trace.ReplyLost)
	} else if !call.isDuplicate {
		c.routeReply(call, h.reply)
	}
}

// routeReply schedules the delivery or loss of the reply to call.
func (c *cluster) routeReply(call *rpcCall, encoded []byte) {
	delay, dropped := c.route(call, true, c.network.newRNG(link{from: call.to, to: call.from, reply: true}))
	dropped = dropped || c.isRedundant(call)
	// The reply arrives after its delay or at the trigger below, whichever is first.
	arrive := sync.OnceFunc(func() {
		if dropped || call.caller.crashed || c.partitioned(call.to, call.from) {
			c.recordMessage(call, trace.ReplyLost)
			c.failCall(call)
			return
		}
		c.recordMessage(call, trace.ReplyArrived)
		call.result <- encoded
	})
	c.after(delay, arrive)

	if delay > c.electionTimeout() { // a late reply does the most harm when its receiver is in the same role again
		again := triggerEvent{faults.OnElected, call.from, -1}
		if call.request.Class == message.RequestVote {
			again.kind = faults.OnCampaign
		}
		c.lateReplies[again] = append(c.lateReplies[again], arrive)
	}
}

// isRedundant reports whether the reply is a rejection that its receiver just got many times. Dropping it withholds no
// information, and slows down a member that retries at once, so that its run can reach a verdict.
func (c *cluster) isRedundant(call *rpcCall) bool {
	if reply := call.reply; !reply.Readable || reply.OK || reply.Class == message.InstallSnapshot {
		return false
	}
	key := rejection{call.to, call.from, call.request.Term, call.request.Index, int(c.now() / c.electionTimeout())}
	c.network.rejections[key]++
	return c.network.rejections[key] > 10
}

// abortUnreachableCalls fails the calls that n is handling, if n has crashed or is partitioned from the caller.
func (c *cluster) abortUnreachableCalls(n *Node) {
	var dropped []*rpcCall
	for pending := range n.pendingCalls {
		if n.crashed || c.partitioned(pending.from, pending.to) {
			dropped = append(dropped, pending)
			delete(n.pendingCalls, pending)
		}
	}

	// Sorted, because the order of a map would make the run irreproducible.
	slices.SortFunc(dropped, func(a, b *rpcCall) int { return a.number - b.number })
	for _, call := range dropped {
		c.failCall(call)
	}
}
