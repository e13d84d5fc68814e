package etcdhost

import (
	"context"
	"sync/atomic"
	"time"
)

// process is one instance of the program under test, as an inject.Process. Go closes the instance's connections at the
// moment of a crash. JavaScript learns of the crash a turn later, and then stops the instance's timers and callbacks.
type process struct {
	host      *Host
	operation *operation
	hasEnded  atomic.Bool
	// clients lists the clients that the instance has created. Host.mu guards it.
	clients []string
}

// runProcess executes Process. If JavaScript cancels the operation, the instance is cut off as it is by a crash.
func (h *Host) runProcess(ctx context.Context, o *operation) {
	p := &process{host: h, operation: o}
	o.forward(ctx, func(name []byte) error {
		h.cluster.SetProcess(string(name), p)

		h.mu.Lock()
		p.clients = append(p.clients, string(name))
		h.mu.Unlock()
		if !p.IsRunning() {
			p.cutOff()
		}
		return nil
	})
	p.cutOff()
}

// IsRunning implements inject.Process.
func (p *process) IsRunning() bool { return !p.hasEnded.Load() }

// Crash implements inject.Process.
func (p *process) Crash(ctx context.Context, downtime time.Duration) {
	if p.hasEnded.Swap(true) {
		return
	}

	// JavaScript must learn of the crash before the calls in flight fail, or the instance would see their errors.
	p.operation.output([]byte{})
	p.cutOff()

	go func() {
		ctx, cancel := context.WithTimeout(ctx, downtime)
		defer cancel()
		<-ctx.Done()
		p.operation.cancel()
	}()
}

// cutOff closes the connections of the instance's clients for good.
func (p *process) cutOff() {
	p.hasEnded.Store(true)

	h := p.host
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, client := range p.clients {
		for l, conn := range h.conns {
			if l.client == client {
				_ = conn.Close() // fails only if it's already closed
				delete(h.conns, l)
			}
		}
	}
	h.deadClients = append(h.deadClients, p.clients...)
	p.clients = nil
}
