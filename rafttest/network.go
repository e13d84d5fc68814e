package rafttest

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// call is an RPC.
type call struct {
	number   int
	from, to int
	method   string
	args     []byte
	// node is the life of the member that calls.
	node    *Node
	answer  chan answer
	request message.Message
	// values are the decoded arguments and reply, for the story.
	values [2]any
	echo   bool
	// disk is a hash of what the receiver had saved when the request arrived.
	disk uint64
	// operation is what a client wants, or nil if a member calls. term is that of the member that it asks.
	operation *clients.Operation
	term      int
}

// answer is what the caller gets.
type answer struct {
	reply []byte
	ok    bool
}

// handled is a request that a member has answered.
type handled struct {
	call  *call
	node  *Node
	value any
	reply []byte
}

// network decides what happens to messages.
type network struct {
	calls  int
	choose mix.Hash
	// links counts the messages of each link, so that a change at one link does not change the others.
	links  map[link]uint64
	plan   []faults.Fault
	active []*activeFault
	// recent are requests that may arrive again.
	recent []*call
}

type link struct {
	from, to int
	reply    bool
}

func compareCalls(a, b *call) int {
	return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to), cmp.Compare(a.method, b.method), bytes.Compare(a.args, b.args))
}

// chance returns numbers between 0 and 1 for the next message of a link.
func (n *network) chance(l link) func() float64 {
	if n.links == nil {
		n.links = map[link]uint64{}
	}
	n.links[l]++
	h := n.choose
	h.Word(uint64(l.from)<<32 | uint64(l.to)<<1) //nolint:gosec // members have small numbers
	if l.reply {
		h.Word(1)
	}
	h.Word(n.links[l])
	return func() float64 {
		h.Word(0)
		return float64(h.Sum()>>11) / (1 << 53)
	}
}

// callRaw sends a request and waits for the reply. Arguments and reply are streams of encoding/gob.
func (n *Node) callRaw(peer int, method string, args []byte) (reply []byte, ok bool) {
	c := &call{from: n.id, to: peer, method: method, args: args, node: n, answer: make(chan answer, 1)}
	n.cluster.mu.Lock()
	dead := n.dead
	if !dead {
		n.cluster.calls = append(n.cluster.calls, c)
	}
	n.cluster.mu.Unlock()
	if dead {
		time.Sleep(time.Second) // whoever tries again and again must not stop time
		return nil, false
	}
	n.cluster.signal()
	a := <-c.answer
	return a.reply, a.ok
}

// sent decides when a request arrives.
func (c *cluster) sent(call *call) {
	c.network.calls++
	call.number = c.network.calls
	if call.node.dead {
		c.fails(call)
		return
	}
	if client := call.from - len(c.members); client >= 0 {
		call.operation = c.clients[client].now
	}
	call.request.Class = trace.OtherRPC
	if args := c.arguments(call.method); args != nil && call.operation == nil && decode(call.args, args) == nil {
		call.request = message.ReadRequest(message.Classify(call.method, args), args)
		call.values[0] = args
	}
	c.mark(call, trace.RequestSent)
	c.moments(call)
	c.checker.RequestSent(call.from, &call.request)
	c.keepForEchoes(call)
	chance := c.network.chance(link{from: call.from, to: call.to})
	delay, lost := c.fate(call, false, chance)
	if lost {
		c.after(delay, func() {
			c.mark(call, trace.RequestLost)
			c.fails(call)
		})
		return
	}
	c.after(delay, func() { c.deliver(call) })
	if again, ok := c.doubled(chance); ok && call.operation == nil {
		copied := *call
		copied.echo = true
		c.after(delay+again, func() { c.deliver(&copied) })
	}
}

// fails tells the caller after a while that no reply came.
func (c *cluster) fails(call *call) {
	if call.echo {
		return
	}
	chance := c.network.chance(link{from: call.from, to: call.to, reply: true})
	c.after(time.Duration(chance()*float64(c.timeout()/4)), func() { call.answer <- answer{} })
}

// deliver hands a request to its receiver.
func (c *cluster) deliver(call *call) {
	m := c.members[call.to]
	if m.raft == nil || c.separated(call.from, call.to) {
		c.mark(call, trace.RequestLost)
		c.fails(call)
		return
	}
	c.mark(call, trace.RequestArrived)
	node := m.node
	node.asked[call] = c.now()
	c.checker.RequestArrived(call.to, &call.request)
	call.disk = m.diskSum()
	go func() {
		value, reply := m.handle(call.method, call.args)
		c.mu.Lock()
		c.answers = append(c.answers, handled{call, node, value, reply})
		c.mu.Unlock()
		c.signal()
	}()
}

// handled sends the reply of a member back.
func (c *cluster) handled(h handled) {
	arrived, waits := h.node.asked[h.call]
	if !waits {
		return // the caller has given up
	}
	delete(h.node.asked, h.call)
	call := h.call
	if h.node.dead || h.reply == nil {
		c.checker.Unanswered(call.to, &call.request)
		c.fails(call)
		return
	}
	call.values[1] = h.value
	reply := message.ReadReply(call.request.Class, h.value)
	saved := c.noCrashes || c.members[call.to].diskSum() != call.disk
	c.checker.Handled(call.to, call.from, &call.request, &reply, saved)
	if call.operation != nil {
		call.operation.AtOnce = arrived == c.now()
	}
	c.mark(call, trace.ReplySent)
	c.answered(call, &reply)
	if call.echo {
		return
	}
	delay, lost := c.fate(call, true, c.network.chance(link{from: call.to, to: call.from, reply: true}))
	c.after(delay, func() {
		if lost || call.node.dead || c.separated(call.to, call.from) {
			c.mark(call, trace.ReplyLost)
			c.fails(call)
			return
		}
		c.mark(call, trace.ReplyArrived)
		c.checker.ReplyArrived(call.from, call.to, &call.request, &reply)
		call.answer <- answer{h.reply, true}
	})
}

// interrupt tells callers that their requests get no answer, because the member is down or out of reach.
func (c *cluster) interrupt(n *Node) {
	var lost []*call
	for asked := range n.asked {
		if n.dead || c.separated(asked.from, asked.to) {
			lost = append(lost, asked)
			delete(n.asked, asked)
		}
	}
	slices.SortFunc(lost, func(a, b *call) int { return a.number - b.number })
	for _, call := range lost {
		c.fails(call)
	}
}
