package session

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// maxClients is the maximum number of clients in a frame.
const maxClients = 12

// listClients returns the clients to show, and the total number. These are the first clients, or in a live run the
// most recently active ones. The user's own client is always included.
func listClients(w *raftsim.World, live bool) ([]protocol.ClientState, int) {
	config := w.Config()
	n := len(config.Clients)
	shown := func(i int) bool { return i < maxClients-1 }
	if live {
		shown = recentlyActive(w, n)
	}
	list := []protocol.ClientState{}
	for i := range config.Clients {
		if shown(i) || config.Clients[i].Name == consoleClient {
			list = append(list, clientState(w, i))
		}
	}
	return list, n
}

// recentlyActive returns a predicate for the clients, out of n, that have an open watch or sent the latest requests.
func recentlyActive(w *raftsim.World, n int) func(i int) bool {
	lastOp := make([]int, n)
	for i := range lastOp {
		v := w.Client(i)
		if lastOp[i] = max(v.Op, v.LastOp); v.Stream > 0 {
			lastOp[i] = w.NumOps()
		}
	}
	threshold := max(0, slices.Sorted(slices.Values(lastOp))[max(0, n-maxClients+1)])
	return func(i int) bool { return lastOp[i] >= threshold }
}

func clientState(w *raftsim.World, i int) protocol.ClientState {
	v := w.Client(i)
	c := protocol.ClientState{Name: v.Name, Member: int(v.Member), Outcome: protocol.OpPending, Paused: v.PausedUntil > w.Now(), Workload: Clip(v.Workload)}
	if v.Op >= 0 {
		op := w.Op(v.Op)
		c.Request, c.Since, c.Serializable = Request(op.Request), int64(op.Called), IsSerializable(op.Request)
	}
	if v.LastOp >= 0 {
		op := w.Op(v.LastOp)
		c.Outcome, c.Response = OpResult(&op)
	}
	return c
}

// OpResult returns the outcome of a completed operation and a description of its response.
func OpResult(op *record.Op) (protocol.OpOutcome, string) {
	e := trace.Event{Kind: trace.OpUnknown, Member: op.Member, Cause: op.Cause, Response: op.Response, Err: op.Err}
	switch op.Outcome {
	case linearize.Answered:
		e.Kind = trace.OpCompleted
	case linearize.Refused:
		e.Kind = trace.OpRefused
	case linearize.Unknown:
	}
	return EventResult(&e)
}

func linkStates(w *raftsim.World) []protocol.LinkState {
	views := w.Links()
	list := []protocol.LinkState{}
	config := w.Config()
	for i := range views {
		v := &views[i]
		list = append(list, protocol.LinkState{From: int(v.From), To: int(v.To), Text: formatLink(&config.Network, v)})
	}
	return list
}

// formatLink describes how a link differs from the rest of the network.
func formatLink(defaults *action.Link, v *raftsim.LinkView) string {
	var words []string
	note := func(is bool, text string) {
		if is {
			words = append(words, text)
		}
	}
	if l := v.Link; l != nil {
		note(l.Latency != defaults.Latency, l.Latency.String())
		note(l.Drop != defaults.Drop, "drops "+l.Drop.String())
		note(l.Duplicate != defaults.Duplicate, "duplicates "+l.Duplicate.String())
		note(l.Reorder != defaults.Reorder, "reorders "+l.Reorder.String())
		note(l.Bandwidth != defaults.Bandwidth, formatBandwidth(l.Bandwidth))
	}
	note(v.FlapPeriod > 0, "flaps every "+v.FlapPeriod.String())
	return strings.Join(words, ", ")
}

func formatBandwidth(bytes int64) string {
	if bytes == 0 {
		return action.Unlimited
	}
	return unit.FormatSize(bytes) + "/s"
}
