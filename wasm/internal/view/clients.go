package view

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// maxClients is the maximum number of clients that the UI shows at once.
const maxClients = 12

// listClients returns the clients to display. It picks the first clients, or the most recently active ones if
// preferRecent is set. The console's client is always included.
func listClients(w *raftsim.World, preferRecent bool) (list []protocol.ClientState) {
	clients := w.Config().Clients
	// One place is reserved for the console's client.
	shown := func(i int) bool { return i < maxClients-1 }
	if preferRecent {
		shown = recentlyActive(w, len(clients))
	}

	for i := range clients {
		if shown(i) || clients[i].Name == scenario.ConsoleClient {
			list = append(list, clientState(w, i))
		}
	}
	return list
}

// recentlyActive returns a predicate that reports whether client i is among the most recently active of w's n clients.
// A client with an open watch counts as active now.
func recentlyActive(w *raftsim.World, n int) func(i int) bool {
	lastOp := make([]int, n)
	for i := range lastOp {
		v := w.Inspector().Client(i)
		lastOp[i] = max(v.Op, v.LastOp)
		if v.Stream > 0 {
			lastOp[i] = w.Record().NumOps()
		}
	}
	// Keep maxClients-1 clients, which leaves a place for the console's. One that has sent nothing has -1.
	threshold := max(0, slices.Sorted(slices.Values(lastOp))[max(0, n-maxClients+1)])
	return func(i int) bool { return lastOp[i] >= threshold }
}

// clientState returns the pending request and last response of w's client with index i, for display.
func clientState(w *raftsim.World, i int) protocol.ClientState {
	v := w.Inspector().Client(i)
	c := protocol.ClientState{
		Name:     v.Name,
		Member:   int(v.Member),
		Outcome:  display.OpPending,
		Paused:   v.PausedUntil > w.Now(),
		Workload: display.Clip(v.Workload),
	}

	// LastOp and Op are the history indexes of the last completed and the pending operation, or -1.
	if v.LastOp >= 0 {
		op := w.Record().Op(v.LastOp)
		c.Outcome, c.Response = display.OpResult(&op)
		c.Latest = exchangeOf(&op)
		if op.Stale {
			c.Outcome = display.OpStale
		}
	}
	if v.Op >= 0 {
		op := w.Record().Op(v.Op)
		c.Request = display.Request(op.Request)
		c.Latest = exchangeOf(&op)
		c.Since = int64(op.Called)
		c.Serializable = display.IsSerializable(op.Request)
	}
	return c
}

func exchangeOf(op *record.Op) *protocol.Exchange {
	return &protocol.Exchange{Request: display.RequestLabels(op.Request), Response: display.ResponseLabels(op)}
}
