package simserver

import (
	"context"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server"
)

// ContinueRange implements api.ClusterBackend. It offers the rest of the stream to faults, as a call of the kind Pages.
func (m *Member) ContinueRange(ctx context.Context, request kv.RangeRequest) error {
	c := m.cluster
	client, label := identifyClient(ctx)
	if client == Reliable {
		return nil // without letting time pass, in which a fault could compact the store
	}

	released := make(chan error, 1)
	proceed := func(_ unit.Time, fault CallFault) { released <- fault.Refusal }
	c.submit(input{member: m.id, client: client, label: label, content: request.String(), schedule: func(at unit.Time) {
		if !m.hold(ctx, Call{Pages, client, request}, proceed) {
			proceed(at, CallFault{})
		}
	}})

	select {
	case err := <-released:
		c.sleep(ctx, c.roundTrip()) // by then, this member has applied any compaction that the fault has committed
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-c.closing:
		return server.ErrStopped
	}
}

// BreakStream ends a held call of the kind Pages with the error of a broken connection.
func (h *HeldCall) BreakStream() {
	h.member.cluster.RecordFault(h.Text+": the stream breaks", h.Client)
	h.Release(CallFault{Refusal: errConnectionLost})
}

// CompactAndRelease compacts the store beyond every revision that the client knows, and then lets the call proceed.
func (h *HeldCall) CompactAndRelease() {
	c := h.member.cluster
	if h.Kind == Pages {
		c.RecordFault(h.Text+": the stream waits", h.Client)
	}
	_ = c.Apply(PassRevisions, Compact) // they return no errors
	h.Pass()
}
