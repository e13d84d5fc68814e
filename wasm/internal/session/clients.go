package session

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// maxClients is the maximum number of clients in a frame.
const maxClients = 12

// clients returns the first clients at the playhead, or in a live run the last ones that asked for something, and the number
// of all clients. The page's own client is always included.
func clients(w *raftsim.World, live bool) ([]protocol.ClientState, int) {
	config := w.Config()
	n := len(config.Clients)
	shown := func(i int) bool { return i < maxClients-1 }
	if live {
		shown = askedLast(w, n)
	}
	list := []protocol.ClientState{}
	for i := range config.Clients {
		if shown(i) || config.Clients[i].Name == you {
			list = append(list, client(w, i))
		}
	}
	return list, n
}

// askedLast returns a function that selects those of n clients that watch keys, or that were the last to send a request.
func askedLast(w *raftsim.World, n int) func(i int) bool {
	asked := make([]int, n)
	for i := range asked {
		v := w.Client(i)
		if asked[i] = max(v.Op, v.Last); v.Stream > 0 {
			asked[i] = w.Ops()
		}
	}
	least := max(0, slices.Sorted(slices.Values(asked))[max(0, n-maxClients+1)])
	return func(i int) bool { return asked[i] >= least }
}

func client(w *raftsim.World, i int) protocol.ClientState {
	v := w.Client(i)
	c := protocol.ClientState{Name: v.Name, Member: int(v.Member), Outcome: protocol.OpPending, Paused: v.PausedUntil > w.Now(), Workload: clip(v.About)}
	if v.Op >= 0 {
		op := w.Op(v.Op)
		c.Request, c.Since, c.Serializable = linesOf(op.Request), int64(op.Called), serializable(op.Request)
	}
	if v.Last >= 0 {
		op := w.Op(v.Last)
		c.Outcome, c.Response = outcomeOf(&op)
	}
	return c
}

// outcomeOf returns the outcome of an operation and its description, like answerOf.
func outcomeOf(op *raftsim.Op) (protocol.OpOutcome, string) {
	e := trace.Event{Kind: trace.OpUnknown, Member: op.Member, Cause: op.Cause, Response: op.Response, Err: op.Err}
	switch op.Outcome {
	case linearize.Answered:
		e.Kind = trace.OpCompleted
	case linearize.Refused:
		e.Kind = trace.OpRefused
	case linearize.Unknown:
	}
	return answerOf(&e)
}

func links(w *raftsim.World) []protocol.LinkState {
	views := w.Links()
	list := []protocol.LinkState{}
	config := w.Config()
	for i := range views {
		v := &views[i]
		list = append(list, protocol.LinkState{From: int(v.From), To: int(v.To), Text: linkWords(&config.Network, v)})
	}
	return list
}

// linkWords describes how a link differs from the rest of the network.
func linkWords(usual *action.Link, v *raftsim.LinkView) string {
	var words []string
	note := func(is bool, text string) {
		if is {
			words = append(words, text)
		}
	}
	if l := v.Link; l != nil {
		note(l.Latency != usual.Latency, l.Latency.String())
		note(l.Drop != usual.Drop, "loses "+l.Drop.String())
		note(l.Duplicate != usual.Duplicate, "doubles "+l.Duplicate.String())
		note(l.Reorder != usual.Reorder, "reorders "+l.Reorder.String())
		note(l.Bandwidth != usual.Bandwidth, bandwidthWords(l.Bandwidth))
	}
	note(v.Flaps > 0, "flaps every "+v.Flaps.String())
	return strings.Join(words, ", ")
}

func bandwidthWords(bytes int64) string {
	if bytes == 0 {
		return action.Unlimited
	}
	return unit.FormatSize(bytes) + "/s"
}
