package simserver

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// CallKind is a set of the kinds of calls that Cluster.Hold can wait for.
type CallKind uint8

const (
	// Connect is the attempt to open a connection.
	Connect CallKind = 1 << iota
	// Read is a request without an effect, or a login.
	Read
	// Routine is a keep-alive, or a read that counts as polling; see Traffic.
	Routine
	// Write is a request with an effect, other than a keep-alive.
	Write
	// Watch is the creation of a watcher, also one that resumes.
	Watch

	// Events is a response with events, on its way to a watcher.
	Events
	// Pages is the rest of the response to a RangeStream, after its first message.
	Pages
	// AnyCall has all kinds that come from a client.
	AnyCall = Connect | Read | Routine | Write | Watch
)

// Call is a call of a real client.
type Call struct {
	Kind   CallKind
	Client string
	// Content is a kv.Request, a watch.Response, or text.
	Content any
}

// format names the client and the content.
func (c Call) format(recorder *steps.Recorder) string {
	if r, ok := c.Content.(watch.Response); ok {
		return fmt.Sprintf("%s: the watch event of revision %d", c.Client, r.Events[0].KV.ModRevision)
	}
	if c.Kind == Pages {
		return c.Client + ": " + recorder.FormatRequest(c.Content) + ", after its first ten keys"
	}
	return c.Client + ": " + recorder.FormatRequest(c.Content)
}

// Matches reports whether c has one of the kinds.
func (k CallKind) Matches(c Call) bool { return c.Kind&k != 0 }

// HeldCall is a call that does not proceed until Release.
type HeldCall struct {
	Call
	// Text names the client and its request.
	Text string
	// Ended is closed when the client no longer waits: its deadline or etcd's has passed, or its connection is closed.
	Ended <-chan struct{}

	member *Member
	// proceed continues the call. It needs Cluster.mu.
	proceed func(at unit.Time, fault CallFault)
}

// CallFault is what happens to a call when it is released. The zero value is nothing.
type CallFault struct {
	// Network, unless it is nil, hits a request or its response.
	Network *action.RequestFault
	// Refusal, unless it is nil, ends a request without an effect.
	Refusal error
	// IsLagging makes events arrive as a backlog. Those up to the revision Compacted lose their previous pairs.
	IsLagging bool
	Compacted kv.Revision
}

// DropRequest and DropResponse lose a request or its response.
var (
	DropRequest  = CallFault{Network: &action.RequestFault{Fault: action.Drop}}
	DropResponse = CallFault{Network: &action.RequestFault{Fault: action.Drop, Response: true}}
)

// holder is a goroutine that is blocked in Cluster.Hold.
type holder struct {
	matches  func(Call) bool
	toSkip   int
	priority int
	held     chan *HeldCall
}

// Hold lets some matching calls pass, and holds the next. If several wait for the same call, the highest
// priority gets it. The result is nil if ctx or the cluster ends first. matches runs with the cluster's lock.
func (c *Cluster) Hold(ctx context.Context, matches func(Call) bool, skip, priority int) *HeldCall {
	h := &holder{matches, skip, priority, make(chan *HeldCall, 1)}
	c.mu.Lock()
	c.holders = append(c.holders, h)
	slices.SortFunc(c.holders, func(a, b *holder) int { return cmp.Compare(b.priority, a.priority) })
	c.mu.Unlock()

	select {
	case call := <-h.held:
		return call
	case <-ctx.Done():
	case <-c.closing:
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.holders = slices.DeleteFunc(c.holders, func(other *holder) bool { return other == h })
	close(h.held)
	return <-h.held // a call may have come in the meantime
}

// hold offers a call to the goroutines in Hold, and reports whether one has taken it. It needs c.mu.
func (m *Member) hold(ctx context.Context, call Call, proceed func(unit.Time, CallFault)) (isHeld bool) {
	c := m.cluster
	c.holders = slices.DeleteFunc(c.holders, func(h *holder) bool {
		if call.Kind == 0 || call.Client == Reliable || isHeld || !h.matches(call) {
			return false
		}
		if h.toSkip > 0 {
			h.toSkip--
			return false
		}

		isHeld = true
		h.held <- &HeldCall{call, call.format(c.recorder), ctx.Done(), m, proceed}
		return true
	})
	return isHeld
}

// Release lets the call proceed, even if it has ended for its client.
func (h *HeldCall) Release(fault CallFault) {
	in := input{member: h.member.id, client: h.Client, content: h.Text}
	_ = h.member.cluster.submitAndWait(in, func(at unit.Time) error { // fails only if the cluster has stopped
		h.proceed(at, fault)
		return nil
	})
}

// Pass releases the call without a fault.
func (h *HeldCall) Pass() { h.Release(CallFault{}) }

// Disconnect closes the connection on which the call has come.
func (h *HeldCall) Disconnect() {
	c := h.member.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	for x := range c.conns {
		if x.client == h.Client && x.member == h.member.id {
			_ = x.sever()
		}
	}
}

// Random and aimed runs share the following faults, and differ only in the parameters that they choose.

// LoseResponse drops the response. Unless disconnectAfter is 0 or ctx ends first, it then breaks the connection.
func (h *HeldCall) LoseResponse(ctx context.Context, disconnectAfter time.Duration) {
	h.Release(DropResponse)
	h.disconnectAfter(ctx, disconnectAfter)
}

// Delay keeps the call in the network until wait returns, and then releases it with a fault.
func (h *HeldCall) Delay(wait func(), fault CallFault) {
	h.member.cluster.RecordFault(h.Text+" is delayed in the network", h.Client)
	wait()
	h.Release(fault)
}

// ArriveLate is like Delay for a write, but can break the connection in the meantime, as LoseResponse does.
func (h *HeldCall) ArriveLate(ctx context.Context, disconnectAfter time.Duration, wait func()) {
	h.Delay(func() {
		h.disconnectAfter(ctx, disconnectAfter)
		wait()
		h.member.cluster.RecordFault(h.Text + " arrives late")
	}, CallFault{})
}

func (h *HeldCall) disconnectAfter(ctx context.Context, d time.Duration) {
	if d > 0 && Sleep(ctx, d) {
		h.Disconnect()
	}
}

// Sleep waits for d, and returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
