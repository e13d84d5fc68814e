package simserver

import (
	"cmp"
	"context"
	"fmt"
	"slices"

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

	// AnyCall has all kinds.
	AnyCall = Connect | Read | Routine | Write | Watch
)

// HeldCall is a call of a real client that does not proceed until Release.
type HeldCall struct {
	// Text names the client and its request.
	Text string
	// Ended is closed when the client no longer waits: its deadline or etcd's has passed, or its connection is closed.
	Ended <-chan struct{}

	member *Member
	client string
	// proceed continues the call. It needs Cluster.mu.
	proceed func(at unit.Time, fault *action.RequestFault)
}

// holder is a goroutine that is blocked in Cluster.Hold.
type holder struct {
	kinds    CallKind
	toSkip   int
	priority int
	held     chan *HeldCall
}

// Hold lets some calls of the given kinds pass, and holds the next. If several wait for the same call, the highest
// priority gets it. The result is nil if ctx or the cluster ends first.
func (c *Cluster) Hold(ctx context.Context, kinds CallKind, skip, priority int) *HeldCall {
	h := &holder{kinds, skip, priority, make(chan *HeldCall, 1)}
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
func (m *Member) hold(
	ctx context.Context, kind CallKind, client string, request any, proceed func(unit.Time, *action.RequestFault),
) (isHeld bool) {
	c := m.cluster
	c.holders = slices.DeleteFunc(c.holders, func(h *holder) bool {
		if h.kinds&kind == 0 || client == Reliable || isHeld {
			return false
		}
		if h.toSkip > 0 {
			h.toSkip--
			return false
		}

		isHeld = true
		h.held <- &HeldCall{fmt.Sprintf("%s: %.100s", client, fmt.Sprint(request)), ctx.Done(), m, client, proceed}
		return true
	})
	return isHeld
}

// Release lets the call proceed, even if it has ended for its client. Unless fault is nil, it hits the request or its
// response.
func (h *HeldCall) Release(fault *action.RequestFault) {
	in := input{member: h.member.id, client: h.client, content: h.Text}
	_ = h.member.cluster.submitAndWait(in, func(at unit.Time) error { // fails only if the cluster has stopped
		h.proceed(at, fault)
		return nil
	})
}

// Disconnect closes the connection on which the call has come.
func (h *HeldCall) Disconnect() {
	c := h.member.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	for x := range c.conns {
		if x.client == h.client && x.member == h.member.id {
			_ = x.sever()
		}
	}
}
