package runpage

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/internal/spacetime"
)

// runDiagram is a space-time diagram of a recorded run, with the operations of its clients.
type runDiagram struct {
	*Recorder
	spacetime.Diagram
}

// newRunDiagram builds a space-time diagram from the events that r recorded and the client operations in result.
func newRunDiagram(r *Recorder, result *scenario.Result) *runDiagram {
	p := &runDiagram{Recorder: r, Diagram: spacetime.Diagram{
		End: now(result.World), Spans: r.spans, Messages: r.messages, Operations: diagramOperations(result),
	}}

	for _, id := range slices.Sorted(maps.Keys(r.currentSpans)) {
		p.Members = append(p.Members, spacetime.Member{ID: int(id), Name: raft.Name(id)})
	}
	for _, o := range p.Operations {
		if !slices.Contains(p.Clients, o.Client) {
			p.Clients = append(p.Clients, o.Client)
		}
	}

	for _, b := range r.bands {
		p.Bands = append(p.Bands, b.Band)
	}
	for _, m := range r.marks {
		p.Marks = append(p.Marks, m.Mark)
	}
	return p
}

// eventSymbols maps an event kind to the symbol drawn on the member's lane of the space-time diagram.
var eventSymbols = map[trace.Kind]string{
	trace.MemberCrashed: "✕", trace.MemberStarted: "▲", trace.StartFailed: "⊘", trace.MemberRemoved: "⊘",
	trace.DiskFailed:       "!",
	trace.DataLossDetected: "?", trace.DataLossUndetected: "?", trace.BeyondModel: "!", trace.SnapshotDamaged: "!",
	trace.SnapshotInstalled: "▣", trace.PropertyViolated: "✗", trace.ClusterCreated: "!", trace.ClusterSplit: "!",
}

// messageClass returns the category under which the diagram draws Raft message m, such as votes or heartbeats.
func messageClass(m raft.Message) spacetime.Class {
	switch m := m.(type) {
	case *raft.AppendEntries:
		if len(m.Entries) > 0 {
			return spacetime.Entries
		}
		return spacetime.Heartbeats
	case *raft.Ping:
		return spacetime.Heartbeats
	case *raft.AppendEntriesReply, *raft.PingReply:
		return spacetime.Replies
	case *raft.InstallSnapshot, *raft.InstallSnapshotReply:
		return spacetime.Snapshots
	case *raft.ForwardProposal:
		return spacetime.Forwards
	case *raft.ReadIndex, *raft.ReadIndexReply:
		return spacetime.Reads
	default:
		return spacetime.Votes
	}
}

// diagramOperations converts the run's client operations to diagram bars, in call order. It adds their linearization
// points, and flags the operations involved in a violation.
func diagramOperations(result *scenario.Result) []spacetime.Operation {
	w := result.World
	list := make([]spacetime.Operation, 0, w.Record().NumOps())
	for i := range w.Record().NumOps() {
		list = append(list, newOperation(i, w.Record().Op(i), w.Now()))
	}

	at := time.Duration(0)
	for n, i := range result.Verdict.Order {
		at = max(at, list[i].From) // the earliest linearization point that keeps the order
		list[i].Place = n + 1
		list[i].At = at
	}
	for _, i := range result.Verdict.Conflict {
		list[i].Conflict = true
	}
	return list
}

// newOperation converts op, at history index i, to a bar of the diagram. The bar of a pending operation ends at now.
func newOperation(i int, op record.Op, now unit.Time) spacetime.Operation {
	o := spacetime.Operation{
		Number: i, Client: op.Name, From: time.Duration(op.Called), To: time.Duration(now),
		Member: raft.Name(op.Member), Request: fmt.Sprint(op.Request),
	}
	if op.Ended {
		o.To = time.Duration(op.Returned)
	}

	switch {
	case op.Outcome == linearize.Completed:
		o.Class = "succeeded"
		o.Outcome = fmt.Sprintf("%v (revision %d)", op.Response, op.Response.At())
		if txn, ok := op.Response.(kv.TxnResponse); ok && !txn.Succeeded {
			o.Class = "failed"
		}
		if kv.IsSerializable(op.Request) {
			o.Class = "uncounted"
		}
		if op.Stale {
			o.Request += " (stale)"
		}
	case op.Outcome == linearize.Refused:
		o.Class = "refused"
		o.Outcome = fmt.Sprintf("refused, so it had no effect: %v", op.Err)
	case op.Ended:
		o.Class = "unknown"
		o.Outcome = "unknown: " + op.Cause.Describe(o.Member)
	default:
		o.Class, o.Outcome = "unknown", "no response yet"
	}
	return o
}
