package terminal

import (
	"context"
	"fmt"
	"sync"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/wasm/internal/npm/nodewire"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// errOutcomeUnknown is the error for a write whose node has gone before it replied.
var errOutcomeUnknown = fmt.Errorf("%w: the node has restarted, so the request may or may not have taken effect",
	ctl.ErrUnlikeEtcd)

// Node is a ctl.Backend that exchanges the messages of package nodewire with a node. It is safe for concurrent use.
type Node struct {
	send func(id uint32, call []byte)

	mu     sync.Mutex
	lastID uint32
	// pending has a channel for each call that expects a reply. Reset closes them.
	pending map[uint32]chan nodewire.Reply
	// lastUncertainID is the newest call that a node might have executed without replying.
	lastUncertainID uint32
}

// NewNode returns a Node that sends calls with send, which must not call its methods.
func NewNode(send func(id uint32, call []byte)) *Node {
	return &Node{send: send, pending: map[uint32]chan nodewire.Reply{}}
}

// Receive takes a reply. One that nobody waits for any more is dropped.
func (n *Node) Receive(id uint32, data []byte) {
	reply, err := nodewire.DecodeReply(data)
	if err != nil {
		reply = nodewire.Reply{Err: &nodewire.Error{Code: nodewire.OutcomeUnknown, Text: err.Error()}}
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	select {
	case n.pending[id] <- reply:
	default: // the channel is nil; it is never full, because of nodewire.WatchWindow
	}
}

// Reset says that another node serves from now on, and that no earlier call gets a reply. Reads are then repeated,
// and watches resume where they were. Writes fail, unless the node has ended in order and so has not executed them.
func (n *Node) Reset(isOrderly bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !isOrderly {
		n.lastUncertainID = n.lastID
	}
	for _, replies := range n.pending {
		close(replies)
	}
	clear(n.pending)
}

// start sends a call. The caller must call finish afterwards.
func (n *Node) start(call nodewire.Call) (uint32, <-chan nodewire.Reply) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lastID++
	// A watch can send a full window of responses, and then its final reply.
	replies := make(chan nodewire.Reply, nodewire.WatchWindow+1)
	n.pending[n.lastID] = replies
	n.send(n.lastID, nodewire.AppendCall(nil, call))
	return n.lastID, replies
}

func (n *Node) mayHaveExecuted(id uint32) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return id <= n.lastUncertainID
}

func (n *Node) finish(id uint32) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.pending, id)
}

// signal sends Next or Cancel for a watch, unless its node has gone.
func (n *Node) signal(id uint32, kind nodewire.Kind) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.pending[id] != nil {
		n.send(id, nodewire.AppendCall(nil, nodewire.Call{Kind: kind}))
	}
}

// call sends a call that has one reply.
func (n *Node) call(ctx context.Context, call nodewire.Call) (nodewire.Reply, error) {
	for ctx.Err() == nil {
		id, replies := n.start(call)
		select {
		case reply, open := <-replies:
			n.finish(id)
			switch {
			case reply.Err != nil:
				return reply, reply.Err
			case open:
				return reply, nil
			// Reset has closed the channel. A write may have taken effect, but any other call is safe to repeat.
			case call.Kind == nodewire.Request && !kv.ReadOnly(call.Request) && n.mayHaveExecuted(id):
				return reply, errOutcomeUnknown
			}
		case <-ctx.Done():
			n.finish(id)
		}
	}
	return nodewire.Reply{}, ctx.Err()
}

// Do implements ctl.Backend.
func (n *Node) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	reply, err := n.call(ctx, nodewire.Call{Kind: nodewire.Request, Request: request})
	return reply.Response, err
}

// Status implements ctl.Backend.
func (n *Node) Status(ctx context.Context) (ctl.Status, error) {
	reply, err := n.call(ctx, nodewire.Call{Kind: nodewire.GetStatus})
	if err != nil {
		return ctl.Status{}, err
	}
	return ctl.Status{Status: *reply.Status}, nil
}

// Defragment implements ctl.Backend.
func (n *Node) Defragment(ctx context.Context) error {
	_, err := n.call(ctx, nodewire.Call{Kind: nodewire.Defragment})
	return err
}

// Watch implements ctl.Backend. After Reset, it resumes without a gap, and without a second response with Created.
func (n *Node) Watch(ctx context.Context, request watch.CreateRequest, receive func(watch.Response) bool) error {
	isCreated := false
	for {
		wasReset, err := n.watchOnce(ctx, request, func(r watch.Response) bool {
			// Keep request.Start at the revision from which to resume. 0 means "from now on".
			switch {
			case len(r.Events) > 0:
				request.Start = r.Events[len(r.Events)-1].KV.ModRevision + 1
			case !r.Created || request.Start == 0: // everything up to r.Revision has been delivered
				request.Start = max(request.Start, r.Revision+1)
			}

			if r.Created && isCreated {
				return true
			}
			isCreated = true
			return receive(r)
		})
		if !wasReset {
			return err
		}
	}
}

// watchOnce runs a watch on the current node. wasReset is set if it ended because another node took over.
func (n *Node) watchOnce(
	ctx context.Context, request watch.CreateRequest, receive func(watch.Response) bool,
) (wasReset bool, err error) {
	id, replies := n.start(nodewire.Call{Kind: nodewire.Watch, Watch: request})
	defer n.finish(id)
	defer n.signal(id, nodewire.Cancel)

	for {
		select {
		case reply, open := <-replies:
			switch {
			case !open:
				return true, nil
			case reply.Err != nil:
				return false, reply.Err
			case reply.Watch == nil:
				return false, fmt.Errorf("%w: the node has ended the watch", ctl.ErrUnlikeEtcd)
			case !receive(*reply.Watch):
				return false, nil
			}
			n.signal(id, nodewire.Next)
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
}
